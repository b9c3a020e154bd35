#include "wire/addresses/peer_address.h"

#include <algorithm>

#include "base/hash.h"
#include "wire/limits.h"

namespace kvbus::wire {
namespace {

TcpUrl endpoint_of(const EtcdUrl& url) {
    // A numeric host needs no look-up, and nothing is routed to the prefix 100::/64 (RFC 6666).
    if (!url.socket_path.empty()) {
        std::string host = "100:";
        std::uint64_t hash = hash_bytes(url.socket_path);
        for (int group = 0; group < 4; ++group, hash /= 10'000)
            host.append(":").append(std::to_string(hash % 10'000));
        return {host, 1, true};
    }
    TcpUrl endpoint = reachable(url).address;
    endpoint.port = std::max<std::uint16_t>(endpoint.port, 1);
    return endpoint;
}

}  // namespace

PeerAddress PeerAddress::of(std::vector<EtcdUrl> urls) {
    std::ranges::sort(urls, {}, [](const EtcdUrl& url) { return text_of(url); });
    urls.erase(std::unique(urls.begin(), urls.end()), urls.end());
    return {endpoint_of(urls.at(0)), urls};
}

std::optional<PeerAddress> PeerAddress::parse(std::string_view text) {
    const std::optional<TcpUrl> primary = tcp_url_of(primary_url_in(text));
    if (!primary || text.size() > limits::etcd_urls_bytes_max) return std::nullopt;
    PeerAddress address{*primary};
    for (std::size_t end = text.find(' '); end != text.npos;) {
        text.remove_prefix(end + 1);
        end = text.find(',');
        const std::optional<EtcdUrl> url = etcd_url_of(text.substr(0, end));
        if (!url) return std::nullopt;
        address.urls.push_back(*url);
    }
    return address;
}

std::string PeerAddress::text() const {
    return text_of(primary) + (urls.empty() ? "" : " " + kvbus::text_of(urls));
}

std::vector<TcpUrl> PeerAddress::endpoints() const {
    if (urls.empty()) return {primary};
    std::vector<TcpUrl> all(urls.size());
    std::ranges::transform(urls, all.begin(), endpoint_of);
    return all;
}

bool PeerAddress::includes(const PeerAddress& other) const {
    return std::ranges::all_of(other.endpoints(), [own = endpoints()](const TcpUrl& each) {
        return std::ranges::count(own, each) > 0;
    });
}

std::string primary_url_in(std::string_view peer_url) {
    return std::string(peer_url.substr(0, peer_url.find(' ')));
}

bool share_endpoint(std::string_view peer_url, std::string_view other) {
    const auto first = PeerAddress::parse(peer_url), second = PeerAddress::parse(other);
    if (!first || !second) return peer_url == other;
    return std::ranges::any_of(first->endpoints(),
                               [&](const TcpUrl& each) { return second->includes({each}); });
}

bool refines(std::string_view advertised, std::string_view recorded) {
    const auto wanted = PeerAddress::parse(advertised), known = PeerAddress::parse(recorded);
    if (!wanted || !known || advertised == recorded) return false;
    const auto loses_tls = [&](const EtcdUrl& url) {
        return !url.has_tls && std::ranges::count(known->urls, url) == 0;
    };
    if (!known->urls.empty() && std::ranges::any_of(wanted->urls, loses_tls)) return false;
    return wanted->includes(*known) && (known->urls.empty() || known->includes(*wanted));
}

}  // namespace kvbus::wire
