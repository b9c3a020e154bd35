// What the data of etcd would take in the memory of a member, and whether that fits into its quota.
#pragma once

#include "bolt/etcd/snapshot.h"

namespace kvbus::bolt {

struct Survey {
    Revision revision{1};
    std::uint64_t keys = 0;
    std::uint64_t memory_bytes = 0;  // Memory for the live keys and the leases.
    std::uint64_t events = 0;
    std::uint64_t history_bytes = 0;  // Memory for the events, and the values that they have replaced.
    std::size_t longest_value_bytes = 0;
};

// Errors: those of EtcdSnapshot.
[[nodiscard]] Result<Survey> survey_of(const EtcdSnapshot& snapshot);

// Logs the share that the keys take, and warns if the history does not fit. A quota of 0 is none.
// Errors: no_space, with the remedy.
[[nodiscard]] Result<void> check_quota(const Survey& survey, std::uint64_t quota);

}  // namespace kvbus::bolt
