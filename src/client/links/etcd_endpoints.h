// Endpoints that are client URLs of etcd's API. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include <kvbus/types.h>

namespace kvbus::client {

[[nodiscard]] inline bool is_etcd_endpoint(std::string_view url) {
    return url.starts_with("http://") || url.starts_with("https://") || url.starts_with("unix://") ||
           url.starts_with("unixs://");
}

// Gives each member the client_url for a client that has reached the member `answering` at `reached`, which
// is a client URL or a member's socket. A client that came by TLS is never sent to a port without it.
void use_etcd_urls(std::span<Member> members, NodeId answering, const std::string& reached);

}  // namespace kvbus::client
