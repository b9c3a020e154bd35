// `kvd recover`, which `kvctl cluster recover` runs: makes the beginning of a new cluster of what one node of
// a lost one has on its disk. Offline.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "kvd/command_line.h"
#include "node/node.h"

namespace kvbus::kvd {

// Says what there is and what may be lost, and stores it in options.into, if there is one. What it is made of
// stays as it is. The exit status.
[[nodiscard]] int run_recover(const RecoverOptions& options,
                              const std::function<void(node::LogPosition)>& on_copied = {});

// Reads all data of a stopped node. Returns nothing if that fails.
[[nodiscard]] std::optional<Revision> revision_in(const std::string& dir);

}  // namespace kvbus::kvd
