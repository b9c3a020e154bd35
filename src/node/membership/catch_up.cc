#include "node/membership/catch_up.h"

#include <algorithm>

namespace kvbus::node {

void CatchUp::update(Instant now, const raft::Core& core, const raft::Status& status) {
    const auto is_learner = [&](NodeId id) {
        return std::ranges::binary_search(core.membership().learners, id);
    };
    std::erase_if(learners_, [&](const auto& known) { return !is_learner(known.first); });
    for (const raft::FollowerStatus& follower : status.followers) {
        if (is_learner(follower.id)) update(now, follower, status.last, core.bytes_after(follower.match));
    }
}

void CatchUp::update(Instant now, const raft::FollowerStatus& learner, Index last,
                     std::optional<std::uint64_t> lag_bytes) {
    Learner& known = learners_[learner.id];
    if (!learner.heard_lately || learner.needs_snapshot) {
        known = {};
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

bool CatchUp::keeps_up(NodeId learner) const {
    const auto known = learners_.find(learner);
    return known != learners_.end() && known->second.is_quick && known->second.is_near;
}

}  // namespace kvbus::node
