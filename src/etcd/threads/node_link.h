// What etcd's API gets from a node in the same process. Plain data.
#pragma once

#include <cstdint>

#include "client/links/hosting.h"

namespace kvbus::etcd {

// A stand-alone kvetcd has neither dialer, and uses ZeroMQ.
struct NodeLink {
    client::PipeDialer as_gateway{};
    client::PipeDialer as_root{};
};

enum class LeaderState : std::uint8_t {
    known,
    in_election,
    cut_off,  // The node has no leader, and hears too few members to elect one.
};

}  // namespace kvbus::etcd
