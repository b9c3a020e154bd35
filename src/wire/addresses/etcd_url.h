// One URL of etcd's settings or of its member list. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "wire/tcp_url.h"

namespace kvbus {

struct EtcdUrl {
    bool has_tls = false;
    wire::TcpUrl address;       // The port may be 0. A Unix socket has localhost and 0.
    std::string socket_path{};  // Set for unix:// and unixs://.

    friend bool operator==(const EtcdUrl&, const EtcdUrl&) = default;
};

[[nodiscard]] std::optional<EtcdUrl> etcd_url_of(std::string_view text);
[[nodiscard]] std::string text_of(const EtcdUrl& url);
[[nodiscard]] std::string text_of(std::span<const EtcdUrl> urls);  // Joins the URLs with commas.

// Connecting to the wildcard address reaches the own machine.
[[nodiscard]] EtcdUrl reachable(EtcdUrl url);

}  // namespace kvbus
