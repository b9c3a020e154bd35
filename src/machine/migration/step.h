// The state and the commands of a live migration from etcd (src/migration/README.md). Plain data.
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
    verified = 2,  // The contents equal those of etcd, which takes no writes.
    finished = 3,
};

[[nodiscard]] constexpr bool is_in_progress(MigrationPhase phase) {
    return phase == MigrationPhase::following || phase == MigrationPhase::verified;
}

struct Migration {
    MigrationPhase phase = MigrationPhase::none;
    std::uint64_t source = 0;  // etcd's cluster id
    std::uint64_t run = 0;     // Set by the last `begin`. Steps of other runs are refused.
    std::uint64_t events = 0;  // Counts the events replayed at the current revision.

    friend bool operator==(const Migration&, const Migration&) = default;
};

enum class MigrationStepKind : std::uint8_t {
    begin = 0,       // Needs an empty store, or a migration from the same source.
    load = 1,        // Sets records as they are; then the store is at `revision`, and compacted up to it.
    replay = 2,      // Records are the next events; those that the store has already are skipped.
    set_leases = 3,  // A TTL of 0 revokes a lease that has no keys.
    verify = 4,      // The store is at `revision`, and each lease has a TTL.
    finish = 5,      // Gives each lease its full TTL, and admits other writers; also for run 0.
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
    std::uint64_t offset = 0;       // Number of events of the same revision before the first record.
    std::vector<Record> records{};  // Sorted by revision.
    std::vector<MigratedLease> leases{};
};

}  // namespace kvbus::machine
