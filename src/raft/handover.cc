#include "raft/handover.h"

#include <algorithm>

#include "base/sometimes.h"
#include "raft/election.h"
#include "raft/leadership.h"

namespace kvbus::raft {
namespace {

void start(State& state, NodeId to) {
    state.leadership->handover = Handover{to, state.now + state.config.election_timeout_min};
}

bool is_there(const State& state, const Progress& follower) {
    return !follower.is_lost() && state.now - follower.heard() < state.config.election_timeout_min;
}

// The voter that has most of the log, of those that are there.
const Progress* best_successor(const State& state) {
    const Progress* best = nullptr;
    for (const Progress& follower : state.leadership->followers) {
        if (!is_there(state, follower) || !may_lead(state.membership(), follower.id())) continue;
        if (best == nullptr || follower.match() > best->match()) best = &follower;
    }
    return best;
}

}  // namespace

Result<void> begin_handover(State& state, NodeId to) {
    if (!state.leadership) {
        return Error{Code::unavailable, "this member does not lead the cluster, and cannot hand that over"};
    }
    if (to == state.config.self || !is_voter(state.membership(), to)) {
        return Error{Code::invalid_argument, "only another voting member can take over"};
    }
    if (is_witness(state.membership(), to))
        return Error{Code::invalid_argument, "a witness has no data, and cannot lead"};
    if (!is_there(state, *follower(state, to)))
        return Error{Code::unavailable, "that member cannot be heard now, and so cannot take over"};
    const std::optional<Handover>& handover = state.leadership->handover;
    if (!handover || handover->to != to) start(state, to);
    return {};
}

void go_on_with_handover(State& state) {
    std::optional<Handover>& handover = state.leadership->handover;
    if (!handover) return;
    const Progress* successor = follower(state, handover->to);
    const bool has_left = !is_voter(state.membership(), state.config.self);
    if (successor == nullptr || state.now >= handover->until) {
        if (has_left) return become_follower(state, state.term);
        sometimes(Sometimes::handover_given_up);
        handover.reset();
        return;
    }
    if (handover->is_sent || successor->match() < state.log.last().index) return;
    sometimes(Sometimes::handover_told);
    handover->is_sent = true;
    state.send_to(handover->to, TimeoutNow{});
    // Nobody may tell it that another one leads, and until then it holds what clients ask. The others still
    // have the time to acknowledge what they were sent.
    if (has_left) handover->until = std::min(handover->until, state.now + state.config.heartbeat_interval);
}

void leave_leadership(State& state) {
    if (state.leadership->handover) return;
    sometimes(Sometimes::leader_leaves_the_cluster);
    const Progress* successor = best_successor(state);
    if (successor == nullptr) return become_follower(state, state.term);
    start(state, successor->id());
}

}  // namespace kvbus::raft
