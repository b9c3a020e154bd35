// What etcd's API asks the cluster before its ports open. It blocks, so it does not run on a loop thread.
#pragma once

#include <atomic>
#include <optional>

#include "etcd/gateway.h"

namespace kvbus::etcd {

struct FirstAnswer {
    Header header;
    std::optional<wire::NodeStatus> status{};
};

// Waits until a node answers, and logs why none does. Errors: closed, once `is_stopping`; invalid_argument,
// if a key file is unusable, or if the gateway's key would make each anonymous client root.
[[nodiscard]] Result<FirstAnswer> await_cluster(Gateway& gateway, const std::atomic<bool>& is_stopping);

// Warns of client ports that are open to the network without protection. Does not block.
void warn_of_open_ports(Gateway& gateway);

}  // namespace kvbus::etcd
