// What the field peer_url of a member holds. Pure.
//
// The text is tcp://HOST:PORT. Under kvbus-etcd and from level_peer_urls on, a space and all of etcd's peer
// URLs may follow, with commas between.
#pragma once

#include <vector>

#include "wire/addresses/etcd_url.h"

namespace kvbus::wire {

struct PeerAddress {
    TcpUrl primary;
    std::vector<EtcdUrl> urls{};  // Sorted. Empty if only `primary` is known, without a scheme.

    // All members derive the same result from the same URLs, of which there must be at least one.
    [[nodiscard]] static PeerAddress of(std::vector<EtcdUrl> urls);
    [[nodiscard]] static std::optional<PeerAddress> parse(std::string_view text);
    [[nodiscard]] std::string text() const;

    // Returns an endpoint for each URL. A Unix socket or port 0 gets a synthetic one, only for comparisons.
    [[nodiscard]] std::vector<TcpUrl> endpoints() const;
    [[nodiscard]] bool includes(const PeerAddress& other) const;  // Compares the endpoints.
};

// The part that every release and every native client reads.
[[nodiscard]] std::string primary_url_in(std::string_view peer_url);

[[nodiscard]] bool share_endpoint(std::string_view peer_url, std::string_view other);

// Whether `advertised` adds the URLs that `recorded` lacks, or only moves them to TLS.
[[nodiscard]] bool refines(std::string_view advertised, std::string_view recorded);

}  // namespace kvbus::wire
