// What etcd's API gets from a node in the same process. Plain data.
#pragma once

#include <cstdint>

#include "client/links/hosting.h"

namespace kvbus::etcd {

// Returns a pipe of its own for the client at `address`, or null once the node has stopped.
using RelayDialer =
    std::function<std::shared_ptr<FramePipe>(const std::string& address, std::shared_ptr<Wake> reader)>;

// A stand-alone kvetcd has none of these, and uses ZeroMQ.
struct NodeLink {
    client::PipeDialer as_gateway{};
    client::PipeDialer as_root{};
    RelayDialer relay_as_gateway{};
    RelayDialer relay_as_root{};
    std::function<std::string()> metrics{};  // The node's own series. Any thread may call it.
};

enum class LeaderState : std::uint8_t {
    known,
    in_election,
    cut_off,  // The node has no leader, and hears too few members to elect one.
};

}  // namespace kvbus::etcd
