// Validates a membership change, and computes the resulting membership. Pure and idempotent.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <kvbus/error.h>

#include "raft/types.h"
#include "wire/founding.h"
#include "wire/members.h"

namespace kvbus::node {

// What the leader knows of a member.
struct Standing {
    bool is_heard = false;       // The member has replied recently.
    bool has_caught_up = false;  // The entries that it lacks are in flight.
    bool has_nothing = false;    // The member's log seems empty, so it may not vote yet (newcomer.h).
};
using StandingOf = std::function<Standing(NodeId)>;

// Returns the new membership, or nothing if it is unchanged. Errors: member_not_found, member_exists,
// quorum_at_risk, unavailable (temporary), not_caught_up, invalid_argument (no voter is left), too_large.
[[nodiscard]] Result<std::optional<raft::Membership>> plan(const raft::Membership& membership,
                                                           const MemberChange& change,
                                                           const StandingOf& standing_of,
                                                           const wire::MemberRules& rules = {});

// Promotes the learners that have caught up, except permanent ones. Returns nothing if there are none.
[[nodiscard]] std::optional<raft::Membership> with_ready_learners(const raft::Membership& membership,
                                                                  const StandingOf& standing_of);

// Updates all peer URLs at once, since members may swap addresses. Returns nothing if two would collide.
[[nodiscard]] std::optional<raft::Membership> with_new_addresses(const raft::Membership& membership,
                                                                 const std::vector<Member>& moved);

[[nodiscard]] raft::Membership with_epoch(const raft::Membership& membership, const wire::Epoch& epoch,
                                          std::size_t epochs_max);

// Keeps the founding and the newest epochs, wire::epochs_max in all, so that a record fits a packet or two.
[[nodiscard]] raft::Membership with_few_epochs(raft::Membership membership);

[[nodiscard]] bool was_removed(const raft::Membership& membership, NodeId node);

}  // namespace kvbus::node
