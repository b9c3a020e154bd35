#include "raft/progress.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"

namespace kvbus::raft {

bool Progress::may_send(std::uint64_t bytes, std::uint64_t window_bytes) const {
    if (mode_ == Mode::snapshot) return false;
    if (mode_ == Mode::probe) return !probe_sent_;
    if (in_flight_.empty() || bytes_in_flight_ + bytes <= window_bytes) return true;
    sometimes(Sometimes::follower_window_full);
    return false;
}

void Progress::sent(Index last, std::uint64_t bytes) {
    if (mode_ == Mode::probe) {
        probe_sent_ = true;
        probe_bytes_ = bytes;
        return;
    }
    KV_CHECK(last >= next_);
    next_ = last + 1;
    in_flight_.push_back({last, bytes});
    bytes_in_flight_ += bytes;
}

void Progress::accepted(Index match) {
    const bool is_awaited = mode_ == Mode::probe || mode_ == Mode::snapshot;
    const bool is_news = match > match_ || (mode_ == Mode::probe && match + 1 == next_);
    if (is_awaited && !is_news) return sometimes(Sometimes::old_acknowledgement_ignored);
    silent_ = false;
    suspect_round_ = 0;
    match_ = std::max(match_, match);
    if (is_awaited) {
        probe_from(match_ + 1);
        mode_ = Mode::replicate;
    }
    next_ = std::max(next_, match_ + 1);
    while (!in_flight_.empty() && in_flight_.front().last <= match_) {
        bytes_in_flight_ -= in_flight_.front().bytes;
        in_flight_.pop_front();
    }
}

void Progress::rejected(Index refused, Index candidate) {
    const bool is_old =
        mode_ == Mode::snapshot || refused <= match_ || (mode_ == Mode::probe && refused != next_ - 1);
    if (is_old) return sometimes(Sometimes::old_refusal_ignored);
    silent_ = false;
    suspect_round_ = 0;
    if (mode_ == Mode::replicate) sometimes(Sometimes::lost_append_shown_by_refusal);
    // While replicating the logs are known to match up to match_: a refusal means that a message was lost.
    probe_from(mode_ == Mode::replicate ? match_ + 1
                                        : std::max(match_, std::min(candidate, refused - 1)) + 1);
}

void Progress::wait_for_heartbeat() {
    probe_from(next_);
    probe_sent_ = true;
}

void Progress::wait_for_snapshot() {
    probe_from(next_);
    mode_ = Mode::snapshot;
    silent_ = false;
    suspect_round_ = 0;
}

void Progress::heartbeat_sent(std::uint64_t round) {
    // The reply to the first suspect round counts, also when it takes longer than a heartbeat interval.
    if (!silent_ || suspect_round_ == 0 || mutated(Mutant::late_heartbeat_reply_ignored)) {
        suspect_round_ = silent_ ? round : 0;
        suspect_sent_ = next_ - 1;
    }
    silent_ = awaits_answer();
}

bool Progress::heartbeat_answered(std::uint64_t round, Index last) {
    if (suspect_round_ == 0 || round < suspect_round_) return false;
    suspect_round_ = 0;
    if (mode_ == Mode::probe) {
        sometimes(Sometimes::lost_probe_resent);
        probe_sent_ = false;
        return false;
    }
    if (last >= suspect_sent_) return true;
    sometimes(Sometimes::lost_append_resent);
    send_again();
    return false;
}

// Until a probe has succeeded, `match_` may be zero although the follower has nearly the whole log.
void Progress::send_again() {
    probe_from(mode_ == Mode::replicate ? match_ + 1 : next_);
}

void Progress::room_reported(Room room, Index last) {
    room_ = room;
    last_ = last;
}

void Progress::lost() {
    lost_ = true;
    send_again();
    probe_sent_ = true;  // until it is heard again
}

void Progress::hear(Instant now) {
    heard_ = now;
    if (!lost_) return;
    sometimes(Sometimes::lost_follower_heard_again);
    lost_ = false;
    probe_sent_ = false;
}

void Progress::probe_from(Index next) {
    mode_ = Mode::probe;
    probe_sent_ = false;
    next_ = next;
    in_flight_.clear();
    bytes_in_flight_ = probe_bytes_ = 0;
}

bool Progress::awaits_answer() const {
    if (mode_ == Mode::probe) return probe_sent_;
    return mode_ == Mode::replicate && match_ + 1 < next_;
}

}  // namespace kvbus::raft
