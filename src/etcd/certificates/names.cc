#include "etcd/certificates/names.h"

#include <array>

#include <arpa/inet.h>
#include <openssl/x509v3.h>

namespace kvbus::etcd {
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

}  // namespace

// Only subject alternative names are hosts, and a wildcard is a whole label.
unsigned host_check_flags() {
    return X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
}

std::string common_name_of(const X509* certificate) {
    const X509_NAME* subject = X509_get_subject_name(certificate);
    const X509_NAME_ENTRY* entry = nullptr;
    for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;)
        entry = X509_NAME_get_entry(subject, at);
    return entry == nullptr ? "" : utf8_of(X509_NAME_ENTRY_get_data(entry));
}

std::vector<std::string> hosts_of(const X509* certificate) {
    auto* names =
        static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
    std::vector<std::string> hosts;
    for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, i);
        if (name->type == GEN_DNS) hosts.push_back(utf8_of(name->d.dNSName));
        if (name->type == GEN_IPADD) hosts.push_back(address_text(name->d.iPAddress));
    }
    GENERAL_NAMES_free(names);
    return hosts;
}

bool names_host(X509* certificate, const std::string& host) {
    constexpr int no_address = -2;
    const int as_address = X509_check_ip_asc(certificate, host.c_str(), 0);
    if (as_address != no_address) return as_address == 1;
    // To OpenSSL, a leading dot means any subdomain.
    return !host.empty() && !host.starts_with('.') &&
           X509_check_host(certificate, host.data(), host.size(), host_check_flags(), nullptr) == 1;
}

}  // namespace kvbus::etcd
