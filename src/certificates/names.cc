#include "certificates/names.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>
#include <openssl/x509v3.h>

#include "base/text.h"

namespace kvbus::certificates {
namespace {

std::string utf8_of(const ASN1_STRING* string) {
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, string);
    std::string copy = size > 0 ? std::string(text, text + size) : "";
    OPENSSL_free(text);
    return copy;
}

std::string address_text(const ASN1_OCTET_STRING* address) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const int size = ASN1_STRING_length(address);
    if (size == sizeof(in_addr) || size == sizeof(in6_addr))
        inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, ASN1_STRING_get0_data(address), text.data(),
                  text.size());
    return text.data();
}

std::vector<std::string> alternative_names(const X509* certificate, int type) {
    auto* names =
        static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
    std::vector<std::string> found;
    for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, i);
        if (name->type != type) continue;
        found.push_back(type == GEN_DNS ? utf8_of(name->d.dNSName) : address_text(name->d.iPAddress));
    }
    GENERAL_NAMES_free(names);
    return found;
}

// An IPv4 address equals its mapped IPv6 form. Returns "" for other text.
std::string address_bytes(const std::string& text) {
    std::string bytes(sizeof(in6_addr), '\0');
    const std::string ipv6 = text.find(':') == text.npos ? "::ffff:" + text : text;
    const bool is_address =
        text.find_first_of(".:") != text.npos && inet_pton(AF_INET6, ipv6.c_str(), bytes.data()) == 1;
    return is_address ? bytes : "";
}

// Go also allows underscores.
bool is_host_name(std::string_view name) {
    constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789-_.";
    const std::string dotted = "." + std::string(name) + ".";
    return name.find_first_not_of(allowed) == name.npos && dotted.find("..") == dotted.npos &&
           dotted.find(".-") == dotted.npos;
}

// Both are in lower case. Anything but a regular name matches only itself.
bool matches(std::string_view pattern, std::string_view host) {
    if (pattern == host) return !host.empty() && host != ".";
    if (host.ends_with('.')) host.remove_suffix(1);
    if (!is_host_name(host)) return false;
    const std::size_t dot = host.find('.');
    return pattern == host ||
           (pattern.starts_with("*.") && dot != host.npos && pattern.substr(1) == host.substr(dot));
}

}  // namespace

std::string common_name_of(const X509* certificate) {
    const X509_NAME* subject = X509_get_subject_name(certificate);
    const X509_NAME_ENTRY* entry = nullptr;
    for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;)
        entry = X509_NAME_get_entry(subject, at);
    return entry == nullptr ? "" : utf8_of(X509_NAME_ENTRY_get_data(entry));
}

std::vector<std::string> hosts_of(const X509* certificate) {
    std::vector<std::string> hosts = alternative_names(certificate, GEN_DNS);
    std::ranges::copy(alternative_names(certificate, GEN_IPADD), std::back_inserter(hosts));
    return hosts;
}

bool is_ip_address(const std::string& host) {
    return !address_bytes(host).empty();
}

bool names_host(const X509* certificate, const std::string& host) {
    if (const std::string address = address_bytes(host); !address.empty())
        return std::ranges::count(alternative_names(certificate, GEN_IPADD), address, address_bytes) > 0;
    return std::ranges::any_of(alternative_names(certificate, GEN_DNS), [&](const std::string& pattern) {
        return matches(lower_case(pattern), lower_case(host));
    });
}

bool covers_reverse_name(std::string_view pattern, std::string_view name) {
    const std::string wanted = lower_case(pattern), found = lower_case(name);
    return wanted.starts_with("*.") ? found.ends_with(wanted.substr(1)) : wanted == found;
}

}  // namespace kvbus::certificates
