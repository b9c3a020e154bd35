#include "node/membership/catch_up.h"

#include <algorithm>

#include "raft/membership.h"

namespace kvbus::node {

void CatchUp::look(Instant now, const raft::Core& core, const raft::Status& status) {
    const auto is_learner = [&](NodeId id) {
        return std::ranges::binary_search(core.membership().learners, id);
    };
    std::erase_if(learners_, [&](const Learner& learner) { return !is_learner(learner.id); });
    for (const raft::FollowerStatus& follower : status.followers) {
        if (is_learner(follower.id)) look(now, follower, status.last, core.bytes_after(follower.match));
    }
}

void CatchUp::look(Instant now, const raft::FollowerStatus& learner, Index last,
                   std::optional<std::uint64_t> lag_bytes) {
    Learner& known = find(learner.id);
    if (!learner.heard_lately || learner.needs_snapshot) {
        known = {.id = learner.id};
        return;
    }
    known.is_near = lag_bytes && *lag_bytes <= lag_bytes_max_;
    const bool is_in_time = now - known.round_began < round_max_;
    if (learner.match >= last) {
        known.is_quick = true;
        known.round_end = {};
    } else if (!known.round_end || learner.match >= known.round_end) {
        if (known.round_end) known.is_quick = is_in_time;
        known.round_end = last;
        known.round_began = now;
    } else if (!is_in_time) {
        known.is_quick = false;
    }
}

CatchUp::Learner& CatchUp::find(NodeId id) {
    const auto known = std::ranges::find(learners_, id, &Learner::id);
    return known != learners_.end() ? *known : learners_.emplace_back(Learner{.id = id});
}

bool CatchUp::keeps_up(NodeId learner) const {
    const auto known = std::ranges::find(learners_, learner, &Learner::id);
    return known != learners_.end() && known->is_quick && known->is_near;
}

}  // namespace kvbus::node
