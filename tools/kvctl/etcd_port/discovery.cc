#include "kvctl/etcd_port/discovery.h"

#include <array>

#include <resolv.h>

#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

// Returns HOST:PORT of each SRV record.
std::vector<std::string> service_addresses(const std::string& name) {
    constexpr std::size_t port_offset = 4, target_offset = 6;  // Priority and weight come first.
    std::vector<unsigned char> answer(NS_MAXMSG);
    const int size = res_search(name.c_str(), ns_c_in, ns_t_srv, answer.data(), NS_MAXMSG);
    ns_msg message{};
    if (size <= 0 || ns_initparse(answer.data(), size, &message) != 0) return {};
    std::vector<std::string> addresses;
    ns_rr record{};
    for (int number = 0; ns_parserr(&message, ns_s_an, number, &record) == 0; ++number) {
        std::array<char, NS_MAXDNAME> target{};
        if (record.type != ns_t_srv || record.rdlength <= target_offset ||
            dn_expand(answer.data(), answer.data() + size, record.rdata + target_offset, target.data(),
                      target.size()) <= 0)
            continue;
        const unsigned port = record.rdata[port_offset] << 8U | record.rdata[port_offset + 1];
        addresses.push_back(std::string(target.data()) + ":" + std::to_string(port));
    }
    return addresses;
}

}  // namespace

Result<std::vector<std::string>> discover_urls(const Discovery& discovery) {
    const std::string suffix =
        (discovery.service.empty() ? "" : "-" + discovery.service) + "._tcp." + discovery.domain;
    const std::string secure = "_etcd-client-ssl" + suffix, plain = "_etcd-client" + suffix;
    std::vector<std::string> urls;
    for (const std::string& address : service_addresses(secure))
        urls.push_back("https://" + address);
    if (!discovery.needs_tls)
        for (const std::string& address : service_addresses(plain))
            urls.push_back("http://" + address);
    if (!urls.empty()) return urls;
    return Error{Code::invalid_argument, "DNS has no SRV record " +
                                             printable(secure + (discovery.needs_tls ? "" : " or " + plain)) +
                                             "; check --discovery-srv, or name the members with --endpoints"};
}

}  // namespace kvbus::kvctl
