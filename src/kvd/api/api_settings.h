// The settings of etcd's API when a node serves it in its own process.
#pragma once

#include "kvd/config.h"

namespace kvbus::kvd {

// Sets Config::api, and must run after all other checks. Both functions fail with invalid_argument.
[[nodiscard]] Result<void> check_api(const Flags& flags, Config& config);
[[nodiscard]] Result<void> check_api_files(const Config& config);

// The lower of a memory-limit and Flags::etcd_quota.
[[nodiscard]] std::uint64_t within_etcd_quota(const Flags& flags, std::uint64_t memory_limit,
                                              std::vector<std::string>& warnings);
// etcd keeps its history until a compaction, so under kvbus-etcd only the quota bounds the history.
[[nodiscard]] std::uint64_t etcd_history_bytes(const Flags& flags, std::uint64_t memory_limit);

// The part of the budget that is free for the buffers of etcd's API. While the member `is_short` of memory,
// they yield before its history does.
[[nodiscard]] std::uint64_t api_memory(const node::MemoryBudget& budget, std::uint64_t state_bytes,
                                       bool is_short = false);
// Replaces MemoryBudget::range_reply. The API sorts a larger range itself.
[[nodiscard]] std::uint64_t range_reply_beside_api(const node::MemoryBudget& budget);

}  // namespace kvbus::kvd
