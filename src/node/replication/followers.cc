#include "node/replication/followers.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/mutant.h"
#include "raft/membership.h"

namespace kvbus::node {
namespace {

// Tools repeat a refused promotion within seconds.
constexpr Duration promotion_memory = std::chrono::seconds{10};

}  // namespace

void Followers::turn(Instant now) {
    std::erase_if(promotions_wanted_until_, [&](const auto& wanted) { return wanted.second <= now; });
    const bool may_await_vote = members_.has_automatic_learner() || !promotions_wanted_until_.empty();
    std::vector<CatchUpPace::Reader> readers;
    if (replica_.core.has_follower_behind() || (replica_.leads() && may_await_vote)) {
        for (const raft::FollowerStatus& follower : replica_.core.status().followers) {
            if (follower.health == raft::Health::failed || members_.is_witness(follower.id)) continue;
            if (follower.health != raft::Health::current || follower.is_saturated || awaits_vote(follower.id))
                readers.push_back({follower.id, follower.delivered_bytes, sets_pace(follower),
                                   replica_.core.bytes_after(follower.match)});
        }
    }
    pace_.update(readers);
    log_awaited(now);
}

void Followers::log_awaited(Instant now) {
    const NodeId awaited = pace_.awaited(now);
    if (std::exchange(logged_, awaited) == awaited) return;
    if (!awaited) return log_info("member " + config_.name + " no longer slows the writes down");
    log_warn("member " + config_.name + " slows the writes down, so that " + members_.name_of(awaited) +
             " can catch up. If that lasts, its link or its disk is too slow for the load");
}

void Followers::add_figures(Instant now, wire::NodeStatus& status) const {
    const NodeId awaited = pace_.awaited(now);
    status.slows_writes = awaited ? 1 : 0;
    if (awaited) status.slows_writes_for = members_.name_of(awaited);
}

bool Followers::sets_pace(const raft::FollowerStatus& follower) const {
    if (mutated(Mutant::writers_ignore_catch_up)) return false;
    if (follower.is_saturated) return true;
    switch (follower.health) {
        case raft::Health::catching_up:
            return true;
        case raft::Health::lagging:
            return awaits_vote(follower.id) || (raft::may_lead(replica_.core.membership(), follower.id) &&
                                                !replica_.core.holders().empty());
        case raft::Health::current:
            return awaits_vote(follower.id) && !may_get_vote(follower);
        case raft::Health::unknown:
        case raft::Health::returning:  // Most members finish within their first round, without any help.
        case raft::Health::failed:
            break;
    }
    return false;
}

bool Followers::may_get_vote(const raft::FollowerStatus& learner) const {
    const std::optional<std::uint64_t> lag_bytes = replica_.core.bytes_after(learner.match);
    return learner.health == raft::Health::current && !learner.needs_snapshot && lag_bytes &&
           *lag_bytes <= config_.vote_lag_bytes_max;
}

void Followers::note_promotion_wanted(Instant now, NodeId learner) {
    promotions_wanted_until_[learner] = now + promotion_memory;
}

bool Followers::awaits_vote(NodeId member) const {
    return std::ranges::binary_search(replica_.core.membership().learners, member) &&
           (members_.is_automatic_learner(member) || promotions_wanted_until_.contains(member));
}

}  // namespace kvbus::node
