#include "raft/replication.h"

#include <iterator>
#include <numeric>
#include <span>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/failure_detector.h"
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
    follower.sent_last = entries.empty() ? previous : entries.back().id;
    follower.sent_commit = std::max(follower.sent_commit, std::min(state.commit, follower.sent_last.index));
    follower.recent_appends = {state.now, follower.recent_appends.bytes + bytes_of(entries)};
    state.send_to(follower.id(), Append{previous, state.commit, std::move(entries)});
}

// What to read from disk for a follower that has everything up to `previous`: that entry as well, since its
// term is wanted, unless it is the one before the log.
Index first_to_fetch(const State& state, Index previous) {
    return std::max(previous, state.log_start.index + 1);
}

std::uint64_t free_window_of(const State& state, const Progress& follower) {
    const std::uint64_t window_bytes = follower.window.bytes(state.config);
    return window_bytes - std::min(window_bytes, follower.bytes_in_flight());
}

// The entry before `next` is no longer in memory. One read fills the follower's window, since it may have to
// wait for a sync. A probe is a single Append.
void fetch(State& state, const Progress& follower) {
    if (std::ranges::count(state.fetches_outstanding, follower.id(), &LogFetch::follower) > 0) return;
    sometimes(follower.is_idle() ? Sometimes::fetch_started : Sometimes::fetch_beside_entries_in_flight);
    const std::uint64_t bytes_max =
        follower.mode() == Mode::probe ? state.config.append_bytes_max : free_window_of(state, follower);
    const LogFetch fetch{follower.id(), first_to_fetch(state, follower.next() - 1), state.log.base().index,
                         bytes_max};
    state.fetches_outstanding.push_back(fetch);
    state.fetches_to_send.push_back(fetch);
}

// Returns how many of these entries fit into one Append. A larger entry goes alone.
std::size_t count_for_append(const Config& config, std::span<const Entry> entries) {
    std::size_t count = 1;
    for (std::uint64_t bytes = entries.front().data.size(); count < entries.size(); ++count) {
        bytes += entries[count].data.size();
        if (bytes > config.append_bytes_max || count == append_entries_max) break;
    }
    return count;
}

// The last entry may exceed the window. Otherwise it would be read again and again until it fits.
void send_fetched(State& state, Progress& follower, EntryId previous, std::span<const Entry> entries) {
    do {
        const std::span<const Entry> taken = entries.first(count_for_append(state.config, entries));
        std::vector<Entry> copies(taken.begin(), taken.end());
        follower.sent(taken.back().id.index, bytes_of(copies));
        send_append(state, follower, std::exchange(previous, taken.back().id), std::move(copies));
        entries = entries.subspan(taken.size());
    } while (!entries.empty() && follower.mode() == Mode::replicate);
}

// Sends the next Append, if one may go out. False: that was all for now.
bool send_next(State& state, Progress& follower) {
    const Index first = follower.next();
    const bool has_news = first <= state.log.last().index && follower.takes(first);
    if (!has_news && follower.mode() != Mode::probe) return false;
    const std::uint64_t window_bytes = follower.window.bytes(state.config);
    const bool is_in_memory = first > state.log.base().index;
    std::uint64_t first_bytes = 0;
    // An entry on disk is of unknown size, and waits until a full Append fits.
    if (has_news)
        first_bytes = is_in_memory ? state.log.at(first).data.size() : state.config.append_bytes_max;
    if (!follower.may_send(first_bytes, window_bytes)) return false;

    const std::optional<Term> previous_term = state.log.term_of(first - 1);
    if (!previous_term) {
        if (first - 1 >= state.log_start.index) {
            fetch(state, follower);
        } else if (follower.is_idle()) {
            wait_for_snapshot(state, follower);  // Earlier, an acknowledgement would end the offer again.
        }
        return false;
    }
    std::vector<Entry> entries;
    if (has_news) {
        const std::uint64_t bytes_max =
            std::min(state.config.append_bytes_max, free_window_of(state, follower));
        entries = state.log.slice(first, bytes_max, append_entries_max);
    }
    follower.sent(first - 1 + entries.size(), bytes_of(entries));
    send_append(state, follower, {*previous_term, first - 1}, std::move(entries));
    return true;
}

// Asks a follower that has all that was sent to acknowledge it again.
void ask_again(State& state, Progress& follower) {
    const bool is_in_memory = follower.sent_last.index >= state.log.base().index;
    sometimes(is_in_memory ? Sometimes::lost_ack_asked_again : Sometimes::lost_ack_behind_the_window);
    send_append(state, follower, follower.sent_last, {});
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
        const Index matched = progress->match();
        const std::uint64_t unacknowledged = progress->unacknowledged_bytes();
        progress->accepted(match);
        if (progress->match() > matched) {
            const std::uint64_t bytes = unacknowledged - progress->unacknowledged_bytes();
            progress->window.note_acknowledged(state.config, state.now, bytes);
            note_advance(state, *progress, bytes);
            postpone_heartbeat(state);
        }
        return advance_commit(state);
    }
    const bool was_probing = progress->mode() == Mode::probe;
    const Index probed = progress->next();
    progress->rejected(reply.match, state.log.last_at_most(reply.hint).index);
    if (was_probing && progress->next() < probed) note_advance(state, *progress, 0);
}

void handle_heartbeat_reply(State& state, NodeId from, const HeartbeatReply& reply) {
    Progress* progress = follower(state, from);
    if (progress == nullptr || reply.round > state.leadership->round) {
        ++state.ignored;
        return;
    }
    note_heartbeat_reply(state, *progress, reply);
    progress->room_reported(reply.room, reply.last);
    progress->acknowledged_round = std::max(progress->acknowledged_round, reply.round);
    if (progress->heartbeat_answered(reply.round, reply.last)) ask_again(state, *progress);
    confirm_reads(state);
}

void send_appends(State& state, Progress& follower) {
    while (send_next(state, follower)) {
    }
}

// A follower that has missed only the latest commit is about to acknowledge, and gets a heartbeat then.
void send_commit_beyond_match(State& state, Progress& follower) {
    const bool is_behind = follower.mode() == Mode::replicate && follower.match() < follower.sent_commit;
    if (is_behind && std::min(state.commit, follower.sent_last.index) > follower.sent_commit)
        send_append(state, follower, follower.sent_last, {});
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
    if (progress == nullptr || !progress->may_send(0, progress->window.bytes(state.config)))
        return sometimes(Sometimes::fetch_answer_too_late);

    const Index previous = progress->next() - 1;
    if (fetch.first != first_to_fetch(state, previous)) {
        const bool is_gone = fetch.first <= state.log_start.index;
        // The follower is at another entry by now, or the log was cut.
        return sometimes(is_gone ? Sometimes::fetch_overtaken_by_compaction
                                 : Sometimes::fetch_answer_not_needed);
    }
    for (std::size_t i = 0; i < entries.size(); ++i)
        KV_CHECK(entries[i].id.index == fetch.first + i);

    const std::size_t previous_count = fetch.first == previous ? 1 : 0;
    // The disk has cut the log, and has not reported that yet. Asking again at once would spin.
    if (entries.size() <= previous_count) return progress->wait_for_heartbeat();
    const EntryId previous_id = previous_count == 1 ? entries.front().id : state.log_start;
    send_fetched(state, *progress, previous_id, std::span(entries).subspan(previous_count));
}

}  // namespace kvbus::raft
