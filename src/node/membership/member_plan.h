// What a change of members makes of the membership there is, and whether it may. Pure: the leader decides
// with it, and whoever asks twice gets the same answer.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <kvbus/error.h>

#include "raft/types.h"
#include "wire/founding/founding.h"
#include "wire/members.h"

namespace kvbus::node {

// What the leader knows of a member.
struct Standing {
    bool is_heard = false;       // lately
    bool has_caught_up = false;  // nearly: what it lacks is under way
    bool has_nothing =
        false;  // as far as this leader knows: it may not vote yet (node/membership/newcomer.h)
};
using StandingOf = std::function<Standing(NodeId)>;

// The membership that is wanted; nothing when it is so already. Errors: member_not_found, member_exists,
// quorum_at_risk, unavailable (for a moment), not_caught_up, invalid_argument (there would be no voter),
// too_large (too many members).
[[nodiscard]] Result<std::optional<raft::Membership>> plan(const raft::Membership& membership,
                                                           const MemberChange& change,
                                                           const StandingOf& standing_of);

// With the votes of the learners that have caught up and were not told to wait; nothing when there are none.
[[nodiscard]] std::optional<raft::Membership> with_ready_learners(const raft::Membership& membership,
                                                                  const StandingOf& standing_of);

// With the peer URLs of members that have moved, all at once, since one may be where another was; nothing
// when two would be at one address.
[[nodiscard]] std::optional<raft::Membership> with_new_addresses(const raft::Membership& membership,
                                                                 const std::vector<Member>& moved);

[[nodiscard]] raft::Membership with_epoch(const raft::Membership& membership, const wire::Epoch& epoch);

// Whether the node was a member, and is none any more.
[[nodiscard]] bool was_removed(const raft::Membership& membership, NodeId node);

}  // namespace kvbus::node
