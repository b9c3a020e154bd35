// What the field peer_url of a member holds. Pure.
//
// Its text is tcp://HOST:PORT. Under kvbus-etcd and from level_peer_urls on, a space and all of etcd's peer
// URLs may follow, with commas between.
#pragma once

#include <vector>

#include "wire/addresses/etcd_url.h"

namespace kvbus::wire {

struct PeerAddress {
    TcpUrl primary;
    std::vector<EtcdUrl> urls{};  // sorted; empty: only `primary` is known, and not its scheme

    // All members derive the same result from the same URLs, of which there must be at least one.
    [[nodiscard]] static PeerAddress of(std::vector<EtcdUrl> urls);
    [[nodiscard]] static std::optional<PeerAddress> parse(std::string_view text);
    [[nodiscard]] std::string text() const;

    // One for each URL. That of a Unix socket or of port 0 is made up, and only tells members apart.
    [[nodiscard]] std::vector<TcpUrl> endpoints() const;
    [[nodiscard]] bool includes(const PeerAddress& other) const;  // all of its endpoints
};

// The part that every release and every native client reads.
[[nodiscard]] std::string primary_url_in(std::string_view peer_url);

[[nodiscard]] bool share_endpoint(std::string_view peer_url, std::string_view other);

// Whether `advertised` adds the URLs that `recorded` lacks, or only moves them to TLS.
[[nodiscard]] bool refines(std::string_view advertised, std::string_view recorded);

}  // namespace kvbus::wire
