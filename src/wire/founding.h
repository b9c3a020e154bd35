// Tells apart logs that have the same cluster id, member ids, terms and indexes: those of clusters that were
// founded from the same settings, or started from copies of the same directories. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "raft/types.h"
#include "wire/members.h"

namespace kvbus::wire {

// Each leader begins an epoch, as part of a membership entry. The first epoch of a log is its founding.
struct Epoch {
    std::uint64_t id = 0;  // random; 0: the log has none yet
    Index index;           // Locates the membership entry.
    // The entry before the no-ops that lead up to the epoch, so all later entries have higher terms. Frames
    // and the epochs of older releases lack it.
    raft::EntryId preceding{};

    friend bool operator==(const Epoch& one, const Epoch& other) {
        return one.id == other.id && one.index == other.index;
    }
};

// A log remembers its founding and its newest epochs.
constexpr std::size_t epochs_max = 16;
constexpr std::size_t epochs_max_later = 1000;  // from level_management_rules on

// What each frame between nodes says about the log of its sender.
struct LogIdentity {
    Epoch founding;  // Both epochs may be uncommitted.
    Index commit;
    Epoch newest{};  // Release 0.19.0 sends none.
    // Releases before 0.25 begin no epoch while they believe that the cluster has run since the newest one.
    bool is_current = false;
    Term commit_term{};  // of the entry at `commit`
    // The receiver's commit index at which the sender found the two logs contradictory, if it did.
    Index contradicted_at{};
    Epoch newest_committed{};  // Set only if it differs from `newest`.
    // Set while the committed log ends with no-ops: two histories may have the same one behind different
    // writes.
    raft::EntryId before_no_ops{};

    friend bool operator==(const LogIdentity&, const LogIdentity&) = default;
};

// An epoch is stored in the directory of members, in the form of a removed member. Every release passes
// such a record on, so it needs no cluster level, which a cluster with an absent founder cannot raise.
[[nodiscard]] MemberRecord record_of(const Epoch& epoch);
[[nodiscard]] bool is_epoch(const MemberRecord& record);
[[nodiscard]] std::vector<Epoch> epochs_of(const raft::Membership& membership);  // Sorted oldest first.
[[nodiscard]] Epoch newest_epoch_of(const raft::Membership& membership);
[[nodiscard]] Epoch founding_of(const raft::Membership& membership);

}  // namespace kvbus::wire
