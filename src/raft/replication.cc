#include "raft/replication.h"

#include <iterator>
#include <numeric>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/leadership.h"
#include "raft/read_index.h"
#include "raft/snapshot.h"
#include "raft/witness.h"

namespace kvbus::raft {
namespace {

std::uint64_t bytes_of(const std::vector<Entry>& entries) {
    return std::accumulate(entries.begin(), entries.end(), std::uint64_t{0},
                           [](std::uint64_t sum, const Entry& entry) { return sum + entry.data.size(); });
}

void send_append(State& state, Progress& follower, EntryId previous, std::vector<Entry> entries) {
    const Index last = previous.index + entries.size();
    follower.sent_commit = std::max(follower.sent_commit, std::min(state.commit, last));
    state.send_to(follower.id(), Append{previous, state.commit, std::move(entries)});
}

// What to read from disk for a follower that has everything up to `previous`: that entry as well, since its
// term is wanted, unless it is the one before the log.
Index first_to_fetch(const State& state, Index previous) {
    return std::max(previous, state.log_start.index + 1);
}

// The entry before `next` is no longer in memory: reads from there up to the memory window.
void fetch(State& state, Progress& follower) {
    const auto is_outstanding = [&](const LogFetch& fetch) { return fetch.follower == follower.id(); };
    if (std::ranges::any_of(state.fetches_outstanding, is_outstanding))
        return sometimes(Sometimes::fetch_across_leaders);
    sometimes(Sometimes::fetch_started);
    const Index first = first_to_fetch(state, follower.next() - 1);
    const LogFetch fetch{follower.id(), first, state.log.base().index, state.config.append_bytes_max};
    follower.wait_for_fetch();
    state.fetches_outstanding.push_back(fetch);
    state.fetches_to_send.push_back(fetch);
}

// Sends the next Append, if one may go out. False: that was all for now.
bool send_next(State& state, Progress& follower) {
    const Index first = follower.next();
    const bool has_news = first <= state.log.last().index && follower.takes(first);
    if (!has_news && follower.mode() != Mode::probe) return false;
    const std::uint64_t window_bytes = state.config.follower_window_bytes;
    const bool is_in_memory = first > state.log.base().index;
    // What has to be fetched is of unknown size, and waits until nothing is under way.
    const std::uint64_t first_bytes = !has_news      ? 0
                                      : is_in_memory ? state.log.at(first).data.size()
                                                     : window_bytes;
    if (!follower.may_send(first_bytes, window_bytes)) return false;

    const std::optional<Term> previous_term = state.log.term_of(first - 1);
    if (!previous_term) {
        const bool is_gone = first - 1 < state.log_start.index;
        is_gone ? wait_for_snapshot(state, follower) : fetch(state, follower);
        return false;
    }
    std::vector<Entry> entries;
    if (has_news) {
        const std::uint64_t room = window_bytes - std::min(window_bytes, follower.bytes_in_flight());
        entries = state.log.slice(first, std::min(state.config.append_bytes_max, room), append_entries_max);
    }
    follower.sent(first - 1 + entries.size(), bytes_of(entries));
    send_append(state, follower, {*previous_term, first - 1}, std::move(entries));
    return true;
}

// Asks a follower that has all that was sent to acknowledge it again.
void ask_again(State& state, Progress& follower) {
    const Index last = follower.next() - 1;
    const std::optional<Term> term = state.log.term_of(last);
    sometimes(term ? Sometimes::lost_ack_asked_again : Sometimes::lost_ack_behind_the_window);
    if (!term) return follower.send_again();  // has left the window: only a fetch can tell
    send_append(state, follower, {*term, last}, {});
}

// Committed entries count too until they are on this node's disk: that may be the slowest, or full.
std::uint64_t waiting_bytes(const State& state) {
    const Index done = std::min(state.commit, state.log.durable());
    return state.log.bytes_after(std::max(done, state.log.base().index));
}

}  // namespace

void handle_append_reply(State& state, NodeId from, const AppendReply& reply) {
    Progress* progress = follower(state, from);  // none for who is no member any more
    if (progress == nullptr || reply.match > state.log.last().index) {
        ++state.ignored;
        return;
    }
    if (reply.accepted) {
        Index match = reply.match;
        if (mutated(Mutant::match_off_by_one) && match < state.log.last().index) match = match + 1;
        progress->accepted(match);
        return advance_commit(state);
    }
    progress->rejected(reply.match, state.log.last_at_most(reply.hint).index);
}

void handle_heartbeat_reply(State& state, NodeId from, const HeartbeatReply& reply) {
    Progress* progress = follower(state, from);
    if (progress == nullptr || reply.round > state.leadership->round) {
        ++state.ignored;
        return;
    }
    progress->room_reported(reply.room, reply.last);
    progress->acknowledged_round = std::max(progress->acknowledged_round, reply.round);
    if (progress->heartbeat_answered(reply.round, reply.last)) ask_again(state, *progress);
    confirm_reads(state);
}

void send_appends(State& state, Progress& follower) {
    while (send_next(state, follower)) {
    }
}

// "If there exists an N such that N > commitIndex, a majority of matchIndex[i] >= N, and log[N].term ==
// currentTerm: set commitIndex = N" (Figure 2; why the term matters: 5.4.2). The leader's own match is what
// its own disk has.
void advance_commit(State& state) {
    const Index reached = reached_with_witnesses(state, [&](NodeId voter) {
        if (voter != state.config.self) return follower(state, voter)->match();
        if (mutated(Mutant::leader_counts_itself_before_sync)) return state.log.last().index;
        return state.log.durable();
    });
    if (reached <= state.commit) return;
    if (mutated(Mutant::commit_old_term_by_counting)) state.commit = reached;
    if (state.log.term_of(reached) != state.term) return sometimes(Sometimes::commit_waits_for_own_term);
    state.commit = reached;
    for (Progress& progress : state.leadership->followers)
        progress.pace.in_commit_quorum = progress.match() >= reached;
}

bool most_have_room(const State& state) {
    return reached_by_quorum(state.membership(), [&](NodeId voter) {
        const std::vector<Progress>& followers = state.leadership->followers;
        const Room room = voter == state.config.self
                              ? state.room
                              : std::ranges::find(followers, voter, &Progress::id)->room();
        return room == Room::unknown || room == Room::enough;
    });
}

Result<EntryId> append_batches(State& state, std::span<const Blob> batches) {
    if (!state.leadership) {
        return Error{Code::unavailable,
                     "this member does not lead the cluster; send the write to the leader"};
    }
    if (state.leadership->handover) {
        return Error{Code::unavailable, "this member hands over its leadership; try again in a moment"};
    }
    if (state.room == Room::none)
        return Error{Code::no_space, "this member has no room on its disk for more of the log"};
    std::uint64_t bytes = waiting_bytes(state);
    const bool is_clear = bytes == 0;
    for (const Blob& batch : batches)
        bytes += batch.size();
    if (!is_clear && bytes > state.config.uncommitted_bytes_max) {
        sometimes(Sometimes::proposal_refused_as_overload);
        return Error{Code::overloaded, "too many writes wait to be committed; try again later"};
    }
    const EntryId first{state.term, state.log.last().index + 1};
    for (const Blob& batch : batches) {
        state.log.append({{state.term, state.log.last().index + 1}, EntryType::commands, batch});
    }
    return first;
}

void handle_fetched(State& state, const LogFetch& fetch, std::vector<Entry> entries) {
    const auto outstanding = std::ranges::find_if(state.fetches_outstanding, [&](const LogFetch& other) {
        return other.follower == fetch.follower && other.first == fetch.first && other.last == fetch.last;
    });
    if (outstanding == state.fetches_outstanding.end()) return;
    state.fetches_outstanding.erase(outstanding);
    Progress* progress = follower(state, fetch.follower);
    if (progress == nullptr || progress->mode() != Mode::fetch)
        return sometimes(Sometimes::fetch_answer_too_late);

    const Index previous = progress->next() - 1;
    if (fetch.first != first_to_fetch(state, previous)) {
        const bool is_gone = fetch.first <= state.log_start.index;
        sometimes(is_gone ? Sometimes::fetch_overtaken_by_compaction : Sometimes::fetch_answer_not_needed);
        return progress->fetched(false);  // it got further meanwhile, or the log was cut
    }
    progress->fetched(true);
    for (std::size_t i = 0; i < entries.size(); ++i)
        KV_CHECK(entries[i].id.index == fetch.first + i);

    const std::size_t previous_count = fetch.first == previous ? 1 : 0;
    if (entries.size() <= previous_count) return;  // asked for again when the follower answers a heartbeat
    const EntryId previous_id = previous_count == 1 ? entries.front().id : state.log_start;
    entries.resize(std::min(entries.size(), append_entries_max + previous_count));
    entries.erase(entries.begin(), entries.begin() + static_cast<std::ptrdiff_t>(previous_count));
    // A fetch brings two entries however large they are, since the first is mostly the previous one.
    if (entries.front().data.size() >= fetch.bytes_max) entries.resize(1);
    send_append(state, *progress, previous_id, std::move(entries));
}

}  // namespace kvbus::raft
