#include "raft/silence.h"

#include <algorithm>

#include "raft/leadership.h"

namespace kvbus::raft {
namespace {

constexpr int timeouts_until_steady = 10;

bool is_stall(const Config& config, Duration pause) {
    return config.stall_min > Duration{} && pause >= config.stall_min;
}

// A follower ticks this often, so that it can distinguish its own stall from the leader's silence.
Duration tick_interval(const Config& config) {
    return config.stall_min / 2;
}

bool may_act_early(const State& state) {
    const Silence& silence = state.silence;
    const Instant heard = state.election.leader_heard;
    return state.config.leader_timeout > Duration{} && state.term && silence.term == state.term &&
           silence.steady_from <= heard && silence.resumed <= heard;
}

}  // namespace

void excuse_own_stall(State& state, Instant time) {
    const Duration pause = time - state.now;
    if (!is_stall(state.config, pause) || !state.leader) return;
    state.silence.resumed = time;
    if (state.leadership) return restart_quorum_check(state, time);
    // One tick still counts, so that a node that always stalls campaigns in the end.
    state.election.deadline += pause - tick_interval(state.config);
}

void end_silence(State& state) {
    Silence& silence = state.silence;
    const Config& config = state.config;
    // The link to a witness may be poor, so the candidate's judgement decides.
    if (silence.term == state.term && !config.is_witness &&
        is_stall(config, state.now - state.election.leader_heard))
        silence.steady_from = state.now + timeouts_until_steady * config.election_timeout_max;
    silence.term = state.term;

    // Voters are staggered, so that two do not split the vote.
    const auto rank = std::ranges::count_if(state.membership().voters, [&](NodeId voter) {
        return voter < config.self && voter != state.leader && !is_witness(state.membership(), voter);
    });
    silence.early_pre_vote = state.now + config.leader_timeout + rank * config.heartbeat_interval / 3;
}

void hear_former_follower(State& state) {
    const bool has_led = state.kind == RoleKind::follower && !state.leader && state.vote == state.config.self;
    if (has_led && state.config.stall_min > Duration{}) state.election.deadline = state.now;
}

// The timeout is one heartbeat shorter, since this node may have got one more than the candidate.
bool suspects_leader(const State& state) {
    const Duration silent = state.now - state.election.leader_heard;
    return may_act_early(state) && silent >= state.config.leader_timeout - state.config.heartbeat_interval;
}

// From the election timeout on, voters that suspect nothing would agree too. So early PreVotes end before it.
bool take_early_pre_vote(State& state) {
    if (state.now < state.silence.early_pre_vote || !may_act_early(state)) return false;
    const Instant next = state.now + state.config.heartbeat_interval;
    const bool is_early = next <= state.election.leader_heard + state.config.election_timeout_min;
    state.silence.early_pre_vote = is_early ? next : never;
    return is_early;
}

void postpone_early_pre_vote(State& state) {
    Instant& next = state.silence.early_pre_vote;
    next = std::max(next, state.now + state.config.heartbeat_interval);
}

Instant silence_deadline(const State& state) {
    const bool ticks = state.leader && state.config.stall_min > Duration{};
    return std::min(ticks ? state.now + tick_interval(state.config) : never,
                    may_act_early(state) ? state.silence.early_pre_vote : never);
}

}  // namespace kvbus::raft
