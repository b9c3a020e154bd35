#include "raft/dispatch.h"

#include <variant>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/election.h"
#include "raft/follower.h"
#include "raft/leadership.h"
#include "raft/pacing.h"
#include "raft/read_index.h"
#include "raft/replication.h"
#include "raft/silence.h"
#include "raft/validate.h"
#include "raft/witness.h"

namespace kvbus::raft {
namespace {

// Elections have rules of their own for terms (election.cc).
void receive(State& state, NodeId from, Term term, const VoteRequest& request) {
    handle_vote_request(state, from, term, request);
}
void receive(State& state, NodeId from, Term term, const VoteReply& reply) {
    handle_vote_reply(state, from, term, {reply});
}
void receive(State& state, NodeId from, Term term, const WitnessVote& vote) {
    handle_vote_reply(state, from, term, vote);
}

// "Reply false if term < currentTerm" (Figure 2). The newer term in the answer is all that the sender needs.
// It answers nothing else: the sender may lead that newer term by now, and must not take it for an
// acknowledgement there.
void answer_stale(State&, NodeId, const auto&) {
    sometimes(Sometimes::reply_of_older_term_ignored);
}
void answer_stale(State& state, NodeId from, const AppendReply& reply) {
    sometimes(Sometimes::append_reply_of_older_term_ignored);
    if (mutated(Mutant::stale_term_append_ack) && state.leadership) handle_append_reply(state, from, reply);
}
void answer_stale(State& state, NodeId from, const Append& append) {
    sometimes(Sometimes::append_of_older_term_refused);
    if (mutated(Mutant::append_from_lower_term)) return handle_append(state, from, append);
    state.send_to(from, AppendReply{});
}
void answer_stale(State& state, NodeId from, const Heartbeat&) {
    sometimes(Sometimes::heartbeat_of_older_term_refused);
    state.send_to(from, HeartbeatReply{});
}
void answer_stale(State& state, NodeId from, const InstallSnapshot&) {
    state.send_to(from, AppendReply{});
}
void answer_stale(State& state, NodeId from, const WitnessRequest& request) {
    if (mutated(Mutant::witness_takes_record_of_earlier_term) && state.record) state.record = request.record;
    state.send_to(from, HeartbeatReply{});
}

void handle(State& state, NodeId from, const Append& append) {
    handle_append(state, from, append);
}
void handle(State& state, NodeId from, const Heartbeat& heartbeat) {
    handle_heartbeat(state, from, heartbeat);
}
void handle(State& state, NodeId from, const InstallSnapshot& request) {
    handle_install_snapshot(state, from, request);
}
void handle(State& state, NodeId from, const AppendReply& reply) {
    if (state.leadership) handle_append_reply(state, from, reply);
}
void handle(State& state, NodeId from, const HeartbeatReply& reply) {
    if (state.leadership) return handle_heartbeat_reply(state, from, reply);
    hear_former_follower(state);
}
void handle(State& state, NodeId from, const ReadRequest& request) {
    suspend_pacing(state, from);
    handle_read_request(state, from, request);
}
void handle(State& state, NodeId from, const ReadReply& reply) {
    handle_read_reply(state, from, reply);
}
void handle(State& state, NodeId from, const TimeoutNow&) {
    handle_timeout_now(state, from);
}
void handle(State& state, NodeId from, const WitnessRequest& request) {
    handle_witness_request(state, from, request);
}
void handle(State& state, NodeId from, const WitnessReply& reply) {
    if (state.leadership) handle_witness_reply(state, from, reply);
}

// A blank witness is of no use for a quorum.
bool is_sign_of_life(const auto&) {
    return true;
}
bool is_sign_of_life(const WitnessReply& reply) {
    return reply.serial != 0;
}

void receive(State& state, NodeId from, Term term, const auto& body) {
    if (term < state.term) return answer_stale(state, from, body);
    // "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower"
    // (Figure 2).
    if (term > state.term) become_follower(state, term);
    if (Progress* progress = follower(state, from); progress && is_sign_of_life(body))
        progress->hear(state.now);
    handle(state, from, body);
}

// Whoever is no member of the last cluster that this node knows of may be one of the next, which it has not
// heard of yet, and lead that (4.1). Nobody waits for his answers.
bool may_come_from_a_stranger(const Message& message) {
    return std::holds_alternative<VoteRequest>(message.body) ||
           std::holds_alternative<Append>(message.body) || std::holds_alternative<Heartbeat>(message.body) ||
           std::holds_alternative<InstallSnapshot>(message.body) ||
           std::holds_alternative<TimeoutNow>(message.body) ||
           std::holds_alternative<WitnessRequest>(message.body);
}

bool fits_this_node(const State& state, const Message& message) {
    const bool is_record = std::holds_alternative<WitnessRequest>(message.body);
    if (!state.config.is_witness) return !is_record;
    return is_record || std::holds_alternative<VoteRequest>(message.body) ||
           std::holds_alternative<Heartbeat>(message.body);
}

bool is_expected(const State& state, NodeId from, const Message& message) {
    if (!from || from == state.config.self || !fits_this_node(state, message)) return false;
    return from == state.leader || is_member(state.membership(), from) || may_come_from_a_stranger(message);
}

}  // namespace

void dispatch_message(State& state, NodeId from, const Message& message) {
    if (!is_expected(state, from, message) || !is_well_formed(message)) {
        ++state.ignored;
        return;
    }
    std::visit([&](const auto& body) { receive(state, from, message.term, body); }, message.body);
}

}  // namespace kvbus::raft
