#include "raft/read_index.h"

#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/witness.h"

namespace kvbus::raft {
namespace {

constexpr std::size_t forwarded_reads_max = 4096;

// "the leader must have the latest information on which entries are committed": it does once it has
// committed an entry of its own term (6.4).
bool knows_commit(const State& state) {
    const bool has_committed = state.log.term_of(state.commit) == state.term;
    if (!has_committed) sometimes(Sometimes::read_waits_for_own_term_commit);
    return has_committed || mutated(Mutant::read_index_without_own_term_commit);
}

bool forms_quorum_with(const State& state, NodeId other) {
    return reached_by_quorum(state.membership(), [&](NodeId voter) -> std::uint64_t {
               return voter == state.config.self || voter == other ? 1 : 0;
           }) == 1;
}

}  // namespace

Result<ReadId> start_read(State& state) {
    if (!state.leader) {
        sometimes(Sometimes::read_without_leader);
        return Error{Code::unavailable, "no leader is known; try again in a moment"};
    }
    state.last_read = ReadId{state.last_read.value + 1};
    if (state.leadership) {
        state.leadership->waiting_reads.push_back({state.config.self, state.last_read});
        return state.last_read;
    }
    sometimes(Sometimes::read_forwarded);
    // The oldest are answered next, however far away the leader is. The new read stands for the dropped one.
    if (state.forwarded_reads.size() == forwarded_reads_max) state.forwarded_reads.pop_back();
    state.forwarded_reads.push_back(state.last_read);
    state.send_to(state.leader, ReadRequest{state.last_read});
    return state.last_read;
}

void handle_read_request(State& state, NodeId from, const ReadRequest& request) {
    if (!state.leadership) return sometimes(Sometimes::read_request_to_no_leader);
    // The request proves what a reply to a heartbeat would: its sender was in this term after the read began.
    if (forms_quorum_with(state, from) && knows_commit(state))
        return state.send_to(from, ReadReply{request.id, state.commit});
    state.leadership->waiting_reads.push_back({from, request.id});
}

void handle_read_reply(State& state, NodeId from, const ReadReply& reply) {
    const auto waiting = std::ranges::find(state.forwarded_reads, reply.id);
    if (from != state.leader || waiting == state.forwarded_reads.end())
        return sometimes(Sometimes::read_reply_too_late);
    state.forwarded_reads.erase(state.forwarded_reads.begin(), waiting + 1);
    state.grants.push_back({reply.id, reply.index});
}

void start_read_round(State& state) {
    LeaderState& leadership = *state.leadership;
    if (leadership.waiting_reads.empty()) return;
    if (leadership.read_round) return sometimes(Sometimes::reads_wait_for_round_under_way);
    if (!knows_commit(state)) return;
    leadership.read_round = {++leadership.round, state.commit, std::exchange(leadership.waiting_reads, {})};
    confirm_reads(state);
}

void confirm_reads(State& state) {
    LeaderState& leadership = *state.leadership;
    if (!leadership.read_round) return;
    const std::uint64_t acknowledged = reached_with_witnesses(state, [&](NodeId voter) {
        if (voter == state.config.self) return leadership.round;
        const auto& all = leadership.followers;
        if (mutated(Mutant::duplicate_read_acks))
            return std::ranges::max_element(all, {}, &Progress::acknowledged_round)->acknowledged_round;
        return std::ranges::find(all, voter, &Progress::id)->acknowledged_round;
    });
    if (acknowledged < leadership.read_round->round) return;
    const ReadRound round = *std::exchange(leadership.read_round, std::nullopt);
    for (Progress& progress : leadership.followers)
        progress.pace.in_read_quorum = progress.acknowledged_round >= round.round;
    for (const WaitingRead& read : round.reads) {
        if (read.node == state.config.self) {
            state.grants.push_back({read.id, round.index});
        } else {
            state.send_to(read.node, ReadReply{read.id, round.index});
        }
    }
}

}  // namespace kvbus::raft
