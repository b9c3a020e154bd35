#include "node/health/succession.h"

#include "raft/membership.h"

namespace kvbus::node {
namespace {

constexpr int attempts_paused = 3;     // After a failed transfer, writes pass for this many attempts' time.
constexpr std::uint64_t lag_max = 64;  // A successor may lack this many entries.

}  // namespace

bool can_take_over(const raft::FollowerStatus& follower, const raft::Status& status,
                   const raft::Membership& membership) {
    return follower.room == raft::Room::enough && follower.heard_lately && !follower.needs_snapshot &&
           follower.match + lag_max >= status.last && raft::may_lead(membership, follower.id);
}

std::optional<NodeId> best_successor(const raft::Status& status, const raft::Membership& membership) {
    const raft::FollowerStatus* best = nullptr;
    for (const raft::FollowerStatus& follower : status.followers) {
        if (can_take_over(follower, status, membership) && (best == nullptr || follower.match > best->match))
            best = &follower;
    }
    return best == nullptr ? std::nullopt : std::optional(best->id);
}

std::optional<NodeId> Succession::next(Instant now, const raft::Status& status,
                                       const raft::Membership& membership) {
    const std::optional<NodeId> best = now < next_try_ ? std::nullopt : best_successor(status, membership);
    if (!best) return std::nullopt;
    until_ = now + attempt_;
    next_try_ = until_ + attempts_paused * attempt_;
    return best;
}

}  // namespace kvbus::node
