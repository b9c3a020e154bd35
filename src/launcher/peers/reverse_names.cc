#include "launcher/peers/reverse_names.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>
#include <vector>

#include <arpa/inet.h>
#include <netdb.h>
#include <resolv.h>

namespace kvbus::launcher {
namespace {

using Names = std::vector<std::string>;

// Returns 4 or 16 bytes, or none.
std::string address_bytes(const std::string& text) {
    std::string bytes(sizeof(in6_addr), '\0');
    if (inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return bytes.substr(0, sizeof(in_addr));
    return inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1 ? bytes : "";
}

Names names_in_hosts_file(const std::string& address) {
    Names names;
    std::ifstream file(_PATH_HOSTS);
    for (std::string line, word; std::getline(file, line);) {
        std::istringstream words(line.substr(0, line.find('#')));
        if (!(words >> word) || address_bytes(word) != address) continue;
        while (words >> word)
            names.push_back(word);
    }
    return names;
}

// The system may have further sources, such as mDNS.
Names name_by_libc(const std::string& address) {
    std::vector<char> buffer(NS_MAXMSG);
    hostent entry{}, *found = nullptr;
    int error = 0;
    gethostbyaddr_r(address.data(), static_cast<socklen_t>(address.size()),
                    address.size() == sizeof(in_addr) ? AF_INET : AF_INET6, &entry, buffer.data(),
                    buffer.size(), &found, &error);
    return found == nullptr ? Names{} : Names{found->h_name};
}

Names names_in_dns(const std::string& address) {
    constexpr std::string_view digits = "0123456789abcdef";
    const bool is_ipv4 = address.size() == sizeof(in_addr);
    std::string question = is_ipv4 ? "in-addr.arpa" : "ip6.arpa";
    for (const unsigned char byte : address)
        question.insert(0, is_ipv4 ? std::to_string(byte) + '.'
                                   : std::string{digits[byte % 16], '.', digits[byte / 16], '.'});
    std::vector<unsigned char> answer(NS_MAXMSG);
    const int size = res_query(question.c_str(), ns_c_in, ns_t_ptr, answer.data(), NS_MAXMSG);
    ns_msg message{};
    if (size <= 0 || ns_initparse(answer.data(), size, &message) != 0) return {};
    Names names;
    ns_rr record{};
    for (int number = 0; ns_parserr(&message, ns_s_an, number, &record) == 0; ++number) {
        std::array<char, NS_MAXDNAME> name{};
        if (record.type == ns_t_ptr &&
            dn_expand(answer.data(), answer.data() + size, record.rdata, name.data(), name.size()) > 0)
            names.emplace_back(name.data());
    }
    return names;
}

}  // namespace

// DNS may be silent, so it is not asked about an address that the hosts file has.
bool has_reverse_name(const std::string& address, const std::function<bool(const std::string&)>& fits) {
    const std::string bytes = address_bytes(address);
    if (bytes.empty()) return false;
    if (const Names local = names_in_hosts_file(bytes); !local.empty())
        return std::ranges::any_of(local, fits);
    const Names first = name_by_libc(bytes);
    return !first.empty() && (fits(first.front()) || std::ranges::any_of(names_in_dns(bytes), fits));
}

}  // namespace kvbus::launcher
