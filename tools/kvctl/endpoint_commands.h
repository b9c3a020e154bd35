// The parts of the endpoint commands that have files of their own.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "kvctl/command.h"
#include "wire/node_status.h"

namespace kvbus::kvctl {

void add_cluster_flag(CLI::App& app, bool& whole_cluster);

[[nodiscard]] Finish hashkv(const Globals& globals, const bool& whole_cluster);

// Nodes at the same log index whose hashes differ, in words; empty when there are none.
[[nodiscard]] std::string difference_of_hashes(const std::vector<wire::NodeStatus>& nodes);

// Endpoints that belong to different clusters, in words; empty when there are none. Those of nodes that did
// not answer have no cluster.
[[nodiscard]] std::string difference_of_clusters(
    const std::vector<std::pair<std::string, ClusterId>>& endpoints);

}  // namespace kvbus::kvctl
