#include "client/links/etcd_endpoints.h"

#include <sstream>

#include "wire/addresses/etcd_url.h"

namespace kvbus::client {
namespace {

bool names_own_machine(const std::string& host) {
    return host == "localhost" || host.starts_with("127.") || host == "::1" || host == "0.0.0.0" ||
           host == "::";
}

// A member often advertises a loopback address too, which leads elsewhere from another machine.
std::string best_url_in(const std::string& list, bool has_tls) {
    std::string best;
    int best_rank = -1;
    std::istringstream items(list);
    for (std::string item; std::getline(items, item, ',');) {
        const std::optional<EtcdUrl> url = etcd_url_of(item);
        if (!url || url->address.port == 0 || (has_tls && !url->has_tls)) continue;
        const int rank = (names_own_machine(url->address.host) ? 0 : 2) + (url->has_tls == has_tls ? 1 : 0);
        if (rank <= best_rank) continue;
        best_rank = rank;
        best = item;
    }
    return best;
}

}  // namespace

void use_etcd_urls(std::span<Member> members, NodeId answering, const std::string& reached) {
    const bool has_tls = reached.starts_with("https://") || reached.starts_with("unixs://");
    for (Member& member : members)
        member.client_url = member.id == answering ? reached : best_url_in(member.etcd_urls, has_tls);
}

}  // namespace kvbus::client
