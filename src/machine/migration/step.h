// The state and the commands of a live migration from etcd. Plain data; src/migration/README.md explains how
// they are used.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "machine/record.h"

namespace kvbus::machine {

// The numbers of this file go over the wire.
enum class MigrationPhase : std::uint8_t {
    none = 0,
    following = 1,
    verified = 2,  // the contents equal those of etcd, which takes no writes
    finished = 3,
};

[[nodiscard]] constexpr bool is_in_progress(MigrationPhase phase) {
    return phase == MigrationPhase::following || phase == MigrationPhase::verified;
}

struct Migration {
    MigrationPhase phase = MigrationPhase::none;
    std::uint64_t source = 0;  // etcd's cluster id
    std::uint64_t run = 0;     // of the last begin; steps of other runs are refused
    std::uint64_t events = 0;  // that were replayed at the current revision

    friend bool operator==(const Migration&, const Migration&) = default;
};

enum class MigrationStepKind : std::uint8_t {
    begin = 0,       // in an empty store, or again for the same source
    load = 1,        // sets records as they are; then the store is at `revision`, and compacted up to it
    replay = 2,      // records are the next events; those that the store has already are skipped
    set_leases = 3,  // a TTL of 0 revokes a lease that has no keys
    verify = 4,      // the store is at `revision`, and each lease has a TTL
    finish = 5,      // gives each lease its full TTL, and admits other writers; also for run 0
};

struct MigratedLease {
    LeaseId lease;
    std::chrono::milliseconds ttl{};

    friend bool operator==(const MigratedLease&, const MigratedLease&) = default;
};

struct MigrationStep {
    MigrationStepKind kind = MigrationStepKind::begin;
    std::uint64_t source = 0;
    std::uint64_t run = 0;
    Revision revision{};
    std::uint64_t offset = 0;       // the number of events of the first record's revision before it
    std::vector<Record> records{};  // in the order of their revisions
    std::vector<MigratedLease> leases{};
};

}  // namespace kvbus::machine
