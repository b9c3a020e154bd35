#include "raft/election.h"

#include <chrono>
#include <iterator>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/failure_detector.h"
#include "raft/leadership.h"
#include "raft/persistence.h"
#include "raft/silence.h"
#include "raft/witness.h"

namespace kvbus::raft {
namespace {

using std::chrono::milliseconds;

// After the death of a leader was reported. Voters take turns, so that two do not split the vote; a PreVote
// that failed because others have not noticed yet is soon repeated; a real campaign gets the time of two disk
// syncs.
constexpr milliseconds turn{15};
constexpr milliseconds turn_jitter{5};
constexpr milliseconds quick_pre_vote_min{30};
constexpr milliseconds quick_campaign_min{100};

// Between distant nodes each of these waits lasts for a PreVote and a vote.
Duration allowing_for_distance(const State& state, Duration wait) {
    return std::max(wait, 2 * state.election.round_trip);
}

Duration draw(State& state, Duration min, Duration max) {
    if (max <= min) return min;
    return min + Duration{state.random.below(static_cast<std::uint64_t>((max - min).count()))};
}

bool in_a_hurry(const State& state) {
    return state.now < state.election.hurry_until;
}

// Election timeouts are chosen anew for each wait (5.2).
void wait(State& state, Duration quick) {
    // Alone it waits for nobody, and once it campaigns, only for its disk. But a leader that is leaving still
    // leads.
    if (state.is_alone() && !state.leader) {
        state.election.deadline = state.kind == RoleKind::candidate ? never : state.now;
        return;
    }
    Duration timeout = draw(state, state.config.election_timeout_min, state.config.election_timeout_max);
    if (mutated(Mutant::election_timeouts_alike)) timeout = state.config.election_timeout_min;
    if (in_a_hurry(state)) timeout = std::min(timeout, draw(state, quick, 2 * quick));
    state.election.deadline = state.now + timeout;
}

// A distant witness notices a leader's death late. The reply to an earlier PreVote still counts.
void wait_for_pre_vote(State& state) {
    const bool has_witness = !state.membership().witnesses.empty();
    wait(state, has_witness ? quick_pre_vote_min : allowing_for_distance(state, quick_pre_vote_min));
}

// Thesis 4.2.3 and 9.6: while a leader is heard, nobody else is helped to depose it. A node that asks for
// votes in a newer term leads no more, whatever was heard from it before.
bool has_live_leader(const State& state, NodeId candidate) {
    if (state.kind == RoleKind::leader) return true;
    return state.leader && state.leader != candidate && !suspects_leader(state) &&
           state.now - state.election.leader_heard < state.config.election_timeout_min;
}

// Who has no vote in any membership that may count leaves elections to others. Who is no voter only by one
// that is not committed may still be needed to commit that (4.2.2).
bool may_campaign(const State& state) {
    return !state.election.abstains && !state.election.is_stopping && !state.config.is_witness &&
           state.memberships.may_vote(state.config.self);
}

enum class Campaign : std::uint8_t { pre_vote, vote, vote_by_handover };

void request_votes(State& state, Term term, Campaign campaign) {
    const bool pre = campaign == Campaign::pre_vote;
    state.election.deferred_requests.clear();
    for (const NodeId voter : voters_of(state.membership())) {
        if (voter == state.config.self) continue;
        const VoteRequest request{pre, state.log.last(), campaign == Campaign::vote_by_handover};
        bool leaves_at_once = pre;
        if (mutated(Mutant::vote_request_before_own_vote_is_durable)) leaves_at_once = true;
        if (!pre && is_witness(state.membership(), voter) && asks_witnesses_last(state)) {
            state.election.deferred_requests.push_back({voter, {term, request}});
        } else if (leaves_at_once) {
            state.send.push_back({voter, {term, request}});
        } else {
            state.promise_to(voter, request);  // not before the own vote is durable
        }
    }
}

// The own vote is durable, since other voters have answered.
void ask_witnesses_if_decisive(State& state) {
    std::vector<Envelope>& requests = state.election.deferred_requests;
    if (requests.empty()) return;
    VoteTally tally = state.election.tally;
    for (const Envelope& request : requests)
        tally.record(request.to, true);
    if (tally.outcome(state.membership()) != VoteTally::Outcome::won) return;
    sometimes(Sometimes::witness_asked_last);
    std::ranges::move(requests, std::back_inserter(state.send));
    requests.clear();
}

// "To begin an election, a follower increments its current term and transitions to candidate state. It then
// votes for itself and issues RequestVote RPCs in parallel to each of the other servers" (5.2).
void start_campaign(State& state, Campaign campaign) {
    const NodeId lost_leader = state.election.lost_leader;
    become_follower(state, state.term + 1);
    state.election.lost_leader = lost_leader;
    state.kind = RoleKind::candidate;
    state.vote = state.config.self;
    state.election.campaign_began = state.now;
    state.election.tally = VoteTally{};  // the own vote joins it once it is durable
    wait_for_leader(state);
    request_votes(state, state.term, campaign);
}

// Thesis 9.6: "a candidate only increments its term if it first learns from a majority of the cluster that
// they would be willing to grant the candidate their votes".
void start_pre_vote(State& state) {
    if (state.is_alone()) return start_campaign(state, Campaign::vote);
    if (state.kind == RoleKind::candidate) sometimes(Sometimes::candidate_tries_again);
    state.kind = RoleKind::pre_candidate;
    state.leader = NodeId{};
    state.forwarded_reads.clear();
    state.election.tally = VoteTally{};
    state.election.tally.record(state.config.self, true);
    wait_for_pre_vote(state);
    state.election.absent_voters = voters_of(state.membership());
    request_votes(state, state.term + 1, Campaign::pre_vote);
}

// If it fails, the election timeout ends when it would have ended without it.
void start_early_pre_vote(State& state) {
    if (!may_campaign(state) || state.is_alone()) return;
    const Instant deadline = state.election.deadline;
    start_pre_vote(state);
    state.election.deadline = deadline;
}

// Nobody waits for the turn of a voter that has already asked in vain. Its log may be behind, as is usual
// under load (raft/pacing.h), or it may have noticed the leader's death before this node did.
void await_turn(State& state) {
    Election& election = state.election;
    const auto rank = std::ranges::count_if(voters_of(state.membership()), [&](NodeId voter) {
        return voter < state.config.self && voter != election.lost_leader &&
               !is_witness(state.membership(), voter) && !election.denied_candidates.contains(voter);
    });
    if (rank == 0 && may_campaign(state)) return start_pre_vote(state);
    const Duration others_turns = rank * allowing_for_distance(state, turn);
    election.deadline = std::min(election.deadline, state.now + others_turns + draw(state, {}, turn_jitter));
}

void note_denied_candidate(State& state, NodeId candidate) {
    // Among more voters it may win without the leader and this node, and a second campaign would split the
    // vote.
    if (voters_of(state.membership()).size() > 4) return;
    if (candidate > state.config.self || !is_voter(state.membership(), candidate)) return;
    const bool is_new = state.election.denied_candidates.insert(candidate).second;
    if (is_new && state.election.lost_leader && state.kind == RoleKind::follower) await_turn(state);
}

bool is_up_to_date(const State& state, EntryId candidate_last) {
    return state.config.is_witness ? reaches_floor(state, candidate_last)
                                   : state.log.is_not_ahead_of(candidate_last);
}

using Body = decltype(Message::body);

Body vote_for(const State& state, NodeId candidate, const VoteRequest& request, bool granted) {
    const VoteReply vote{request.pre, granted};
    if (!state.config.is_witness) return vote;
    return WitnessVote{vote, holders_needed_by(state, candidate, request.last)};
}

void handle_pre_vote_request(State& state, NodeId from, Term term, const VoteRequest& request) {
    const bool up_to_date = is_up_to_date(state, request.last);
    const bool leader_alive = has_live_leader(state, from);
    if (!up_to_date) sometimes(Sometimes::pre_vote_denied_stale_log);
    if (leader_alive) sometimes(Sometimes::pre_vote_denied_leader_alive);
    const bool granted = term > state.term && up_to_date && !leader_alive;
    if (granted) postpone_early_pre_vote(state);
    // No promise: neither term nor vote change, and nothing depends on the answer.
    state.send.push_back({from, {granted ? term : state.term, vote_for(state, from, request, granted)}});
    if (!up_to_date || leader_alive) note_denied_candidate(state, from);
}

// Figure 2, RequestVote RPC: one vote a term, first come first served, and only for a log that is at least as
// up to date as the own one (5.4.1).
bool grant_vote(State& state, NodeId candidate, EntryId candidate_last) {
    bool voted_for_another = state.vote && state.vote != candidate;
    if (mutated(Mutant::double_vote)) voted_for_another = false;
    if (mutated(Mutant::witness_votes_twice) && state.config.is_witness) voted_for_another = false;
    if (voted_for_another) {
        sometimes(Sometimes::vote_denied_already_voted);
        return false;
    }
    if (state.leader && state.leader != candidate) {
        sometimes(Sometimes::vote_denied_leader_known);
        return false;
    }
    if (!is_up_to_date(state, candidate_last)) {
        sometimes(Sometimes::vote_denied_stale_log);
        return false;
    }
    if (state.vote == candidate) sometimes(Sometimes::vote_granted_again);
    state.vote = candidate;
    return true;
}

bool has_reads(const LeaderState& leadership) {
    return leadership.read_round || !leadership.waiting_reads.empty();
}

void lose_campaign(State& state) {
    sometimes(state.kind == RoleKind::candidate ? Sometimes::campaign_lost : Sometimes::pre_vote_lost);
    state.kind = RoleKind::follower;
    if (in_a_hurry(state)) wait_for_pre_vote(state);
}

}  // namespace

void wait_for_leader(State& state) {
    wait(state, allowing_for_distance(state, quick_campaign_min));
}

void wait_for_first_leader(State& state) {
    if (state.config.campaigns_after_restart && state.log.last().index) {
        state.election.hurry_until = state.now + state.config.election_timeout_max;
        state.election.round_trip = state.config.heartbeat_interval;  // until it is measured
    }
    wait_for_leader(state);
}

void become_follower(State& state, Term term) {
    KV_CHECK(term >= state.term);
    const bool keeps_waiting = term == state.term && state.kind != RoleKind::leader;
    if (term > state.term) {
        if (state.leadership) sometimes(Sometimes::leader_deposed_by_newer_term);
        if (!state.promises.empty()) sometimes(Sometimes::promises_of_older_term_dropped);
        state.term = term;
        state.vote = NodeId{};
        state.promises.clear();  // they speak for a term that nobody listens to any more
        state.answered_round = 0;
        if (mutated(Mutant::witness_forgets_holders) && state.record) state.record->holders.clear();
        state.election.lost_leader = NodeId{};
    }
    if (state.leadership && has_reads(*state.leadership)) sometimes(Sometimes::reads_lost_with_leadership);
    if (!state.forwarded_reads.empty()) sometimes(Sometimes::forwarded_reads_forgotten);
    state.kind = RoleKind::follower;
    state.leader = NodeId{};
    state.leadership.reset();
    state.forwarded_reads.clear();
    if (!keeps_waiting) wait_for_leader(state);
}

void hear_leader(State& state, NodeId leader) {
    Election& election = state.election;
    if (leader == election.lost_leader && state.now < election.last_words_until)
        return sometimes(Sometimes::last_words_of_lost_leader_ignored);
    if (state.kind == RoleKind::candidate) sometimes(Sometimes::candidate_follows_elected_leader);
    state.kind = RoleKind::follower;
    state.leader = leader;
    end_silence(state);
    election.leader_heard = state.now;
    election.lost_leader = NodeId{};
    election.hurry_until = Instant{};
    election.denied_candidates.clear();
    election.needed_holders.clear();
    wait_for_leader(state);
}

void campaign_if_due(State& state) {
    if (take_early_pre_vote(state)) start_early_pre_vote(state);
    if (state.now < state.election.deadline) return;
    if (state.config.is_witness) state.leader = NodeId{};
    // A node alone has nobody to leave it to.
    if (!may_campaign(state) && !state.is_alone()) return wait_for_leader(state);
    start_pre_vote(state);
}

// Without a PreVote: that a majority would be willing is for the leader to know, who has its consent.
void campaign_at_once(State& state) {
    state.election.absent_voters.clear();
    if (may_campaign(state)) start_campaign(state, Campaign::vote_by_handover);
}

void leader_lost(State& state) {
    sometimes(Sometimes::quick_election_after_lost_leader);
    Election& election = state.election;
    election.lost_leader = state.leader;
    election.last_words_until = state.now + state.config.heartbeat_interval;
    election.hurry_until = state.now + state.config.election_timeout_max;
    become_follower(state, state.term);
    await_turn(state);
}

void handle_vote_request(State& state, NodeId from, Term term, const VoteRequest& request) {
    if (is_blank_witness(state)) return report_blank_to_candidate(state, from, term);
    if (request.pre) return handle_pre_vote_request(state, from, term, request);
    // "reply false if term < currentTerm" (Figure 2). Thesis 4.2.3: "if a server receives a RequestVote
    // request within the minimum election timeout of hearing from a current leader, it does not update its
    // term or grant its vote." Unless that leader wants it so (3.10).
    const bool is_disturbance = term > state.term && !request.handed_over && has_live_leader(state, from);
    if (term < state.term || is_disturbance) {
        sometimes(term < state.term ? Sometimes::vote_denied_older_term
                                    : Sometimes::vote_denied_leader_alive);
        return send_when_durable(state, from, Index{}, vote_for(state, from, request, false));
    }
    if (term > state.term) become_follower(state, term);
    const bool granted = grant_vote(state, from, request.last);
    if (granted) wait_for_leader(state);
    if (mutated(Mutant::vote_reply_before_sync))
        return state.send_to(from, vote_for(state, from, request, granted));
    send_when_durable(state, from, Index{}, vote_for(state, from, request, granted));
}

void handle_vote_reply(State& state, NodeId from, Term term, const WitnessVote& vote) {
    const VoteReply& reply = vote.vote;
    const bool answers_pre_vote =
        reply.pre && reply.granted;  // then it carries the term that was asked about
    std::erase(state.election.absent_voters, from);
    if (answers_pre_vote && term > state.term + 1) {
        ++state.ignored;
        return;
    }
    if (!answers_pre_vote && term > state.term) {
        sometimes(Sometimes::candidate_learns_of_newer_term);
        return become_follower(state, term);
    }
    const bool campaigns = state.kind == (reply.pre ? RoleKind::pre_candidate : RoleKind::candidate);
    bool of_this_campaign = term == (answers_pre_vote ? state.term + 1 : state.term);
    if (mutated(Mutant::stale_term_votes)) of_this_campaign = true;
    if (state.leadership && !reply.pre && of_this_campaign) note_late_vote(state, from);
    if (!campaigns || !of_this_campaign) return sometimes(Sometimes::vote_reply_too_late);

    state.election.tally.record(from, vote);
    if (is_witness(state.membership(), from)) {
        const bool is_holder = std::ranges::binary_search(vote.holders, state.config.self);
        state.election.needed_holders = is_holder ? std::vector<NodeId>{} : vote.holders;
    }
    switch (state.election.tally.outcome(state.membership(), state.election.lost_leader)) {
        case VoteTally::Outcome::open:
            return ask_witnesses_if_decisive(state);
        case VoteTally::Outcome::lost:
            return lose_campaign(state);
        case VoteTally::Outcome::won:
            return reply.pre ? start_campaign(state, Campaign::vote) : become_leader(state);
    }
}

// A node alone waits for its disk, too: after a crash it could else lead the same term again, with other
// entries.
void count_own_vote(State& state) {
    if (state.kind != RoleKind::candidate || !hard_state_is_durable(state)) return;
    state.election.tally.record(state.config.self, true);
    if (state.is_alone()) become_leader(state);
}

}  // namespace kvbus::raft
