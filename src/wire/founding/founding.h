// Tells apart the logs of clusters that were founded from the same settings, and so have the same cluster id,
// member ids, terms and indexes. Pure.
#pragma once

#include <cstdint>

#include "raft/types.h"
#include "wire/members.h"

namespace kvbus::wire {

// A leader whose log has no founding appends one, as part of a membership entry.
struct Founding {
    std::uint64_t id = 0;  // random; 0: the log has none yet
    Index index;           // of that entry

    friend bool operator==(const Founding&, const Founding&) = default;
};

// What each frame between nodes says about the log of its sender.
struct LogIdentity {
    Founding founding;  // committed or not
    Index commit;

    friend bool operator==(const LogIdentity&, const LogIdentity&) = default;
};

// The founding is stored in the directory of members, in the form of a removed member. Every release passes
// such a record on, so it needs no cluster level, which a cluster with an absent founder cannot raise.
[[nodiscard]] MemberRecord record_of(const Founding& founding);
[[nodiscard]] bool is_founding(const MemberRecord& record);
[[nodiscard]] Founding founding_of(const raft::Membership& membership);

}  // namespace kvbus::wire
