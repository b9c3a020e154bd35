#include "node/preferred_leader.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "node/health/succession.h"
#include "raft/membership.h"

namespace kvbus::node {
namespace {

constexpr int wait_doublings_max = 6;
constexpr int waits_of_a_stable_leader = 40;  // Ten minutes by default.

// A leader that cannot reach a member would take that member out of service.
bool reaches_all_heard(const Members::Candidacy& candidacy, const raft::Status& status) {
    return std::ranges::none_of(status.followers, [&](const raft::FollowerStatus& follower) {
        return follower.heard_lately && std::ranges::count(candidacy.unreached, follower.id) > 0;
    });
}

}  // namespace

bool PreferredLeader::is_healthy(const raft::FollowerStatus& follower) const {
    return follower.heard_lately && follower.match >= last_at_check_ && follower.room == raft::Room::enough &&
           raft::may_lead(replica_.core.membership(), follower.id);
}

Duration PreferredLeader::wait_for(NodeId member) const {
    const auto failures = failures_.find(member);
    return config_.preference_wait * (failures == failures_.end() ? 1 : 1 << failures->second);
}

void PreferredLeader::count_failure(NodeId member) {
    failures_[member] = std::min(failures_[member] + 1, wait_doublings_max);
}

void PreferredLeader::turn(Instant now) {
    if (!replica_.leads() || now < next_check_ || kept_term_ == replica_.role.term) return;
    next_check_ = now + config_.raft.election_timeout_min;  // A transfer takes at most this long.
    if (const NodeId failed = std::exchange(chosen_, NodeId{})) {
        count_failure(failed);
        candidates_.erase(failed);
    }
    const raft::Status status = replica_.core.status();
    std::uint64_t highest = config_.leader_priority;
    NodeId best;
    for (const raft::FollowerStatus& follower : status.followers) {
        const Members::Candidacy announced = members_.candidacy_of(follower.id);
        if (announced.priority <= config_.leader_priority || announced.has_alarm || !is_healthy(follower) ||
            !reaches_all_heard(announced, status)) {
            candidates_.erase(follower.id);
            continue;
        }
        Candidate& candidate =
            candidates_.try_emplace(follower.id, Candidate{announced.process, now}).first->second;
        if (candidate.process != announced.process) candidate = {announced.process, now};
        if (announced.priority > highest && now - candidate.healthy_since >= wait_for(follower.id) &&
            can_take_over(follower, status, replica_.core.membership())) {
            highest = announced.priority;
            best = follower.id;
        }
    }
    last_at_check_ = status.last;
    // Beside a stand-in, the election's entries would keep members that have stopped from starting on their
    // own.
    if (!best || !replica_.core.holders().empty() || !replica_.core.hand_over(now, best).ok()) return;
    chosen_ = best;
    log_info("member " + config_.name + " hands over its leadership to " + members_.name_of(best) +
             ", which has a higher leader-priority");
}

// Each member keeps its own count, since any of them may lead next.
void PreferredLeader::on_leader(Instant now, NodeId leader) {
    candidates_.clear();
    chosen_ = NodeId{};
    if (!leader || leader == leader_) return;
    if (now - leader_since_ >= waits_of_a_stable_leader * config_.preference_wait) {
        failures_.erase(leader_);
    } else if (leader_) {
        count_failure(leader_);
    }
    std::erase_if(failures_, [&](const auto& each) { return members_.find(each.first) == nullptr; });
    leader_ = leader;
    leader_since_ = now;
}

}  // namespace kvbus::node
