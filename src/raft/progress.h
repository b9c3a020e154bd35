// What a leader knows of one follower: how far its log matches, what to send next, what is under way. Owned
// by the leader's core, for one term.
//
// Always true: match < next. Entries up to match are durable at the follower and equal the leader's. While
// replicating, everything from match + 1 to next - 1 has been sent and is counted in flight until it is
// acknowledged.
#pragma once

#include <cstdint>
#include <deque>

#include "raft/health.h"
#include "raft/send_window.h"
#include "raft/types.h"

namespace kvbus::raft {

enum class Mode : std::uint8_t {
    probe,      // where the logs part is not known, or a message was lost: one Append at a time
    replicate,  // sends ahead, as far as the byte window allows
    snapshot,   // what comes next is gone: a snapshot is offered with each heartbeat
};

// For raft/pacing.h.
struct Pace {
    bool in_commit_quorum = true;  // the last one; before the first, all followers are
    bool in_read_quorum = true;
    Instant suspended_until = Instant::min();
    Instant next_send = Instant::min();  // of paced news, at the earliest
    bool has_waiting_news = false;
};

// The Appends that a follower was sent since its last regular heartbeat; for raft/leadership.h.
struct RecentAppends {
    Instant last_sent{};
    std::uint64_t bytes = 0;
};

// For raft/failure_detector.h.
struct Activity {
    Instant answered;  // The last reply to a heartbeat or to entries arrived then.
    Instant advanced = Instant::min();
    Index first_offered{};              // The end of the first snapshot that was offered in Mode::snapshot.
    int newer_offers = 0;               // The leader has taken so many snapshots since.
    std::uint64_t delivered_bytes = 0;  // Counts acknowledged entries, and parts of snapshots.
    StallTimer stall{};
    bool is_stalled = false;
    bool has_failed_by_stall = false;  // Its latest failure was a stall, and not silence.
    // Other large frames are on the link, in either direction, until this round of heartbeats is answered.
    std::uint64_t other_bytes = 0;
    std::uint64_t other_bytes_round = 0;
    // One round of heartbeats at a time is timed, until it is answered.
    std::uint64_t timed_round = 0;
    Instant timed_since{};
    Instant saturated = Instant::min();  // The link or the disk was last seen too slow for the load then.
    HealthTracker tracker{};
};

class Progress {
  public:
    Progress(NodeId id, Index next, Instant now) : activity{now}, id_(id), next_(next), heard_(now) {}

    [[nodiscard]] NodeId id() const { return id_; }
    [[nodiscard]] Index match() const { return match_; }
    [[nodiscard]] Index next() const { return next_; }
    [[nodiscard]] Mode mode() const { return mode_; }
    [[nodiscard]] bool is_idle() const { return in_flight_.empty(); }
    [[nodiscard]] std::uint64_t bytes_in_flight() const { return bytes_in_flight_; }
    // Includes a probe, which does not count against the window.
    [[nodiscard]] std::uint64_t unacknowledged_bytes() const { return bytes_in_flight_ + probe_bytes_; }
    [[nodiscard]] Health health() const { return activity.tracker.health(); }

    // Whether an Append may go out now, given that its first entry has `bytes`.
    [[nodiscard]] bool may_send(std::uint64_t bytes, std::uint64_t window_bytes) const;
    void sent(Index last, std::uint64_t bytes);

    // An Append was accepted up to `match`, or refused because of the entry before it at `refused`;
    // `candidate` is the last place below it where the logs can match. An outdated answer changes nothing.
    void accepted(Index match);
    void rejected(Index refused, Index candidate);

    void wait_for_heartbeat();  // Nothing is sent until the follower has answered one.
    void wait_for_snapshot();   // until more is acknowledged, however the follower got it

    // Lost messages show when a whole heartbeat interval passes without an answer to what was sent. Then,
    // when the follower's heartbeat reply proves that it is there: what it never got is sent again, and if it
    // got everything, heartbeat_answered() is true and it should be asked to acknowledge again.
    void heartbeat_sent(std::uint64_t round);
    [[nodiscard]] bool heartbeat_answered(std::uint64_t round, Index last);
    void send_again();  // all that is not acknowledged

    // What its heartbeat replies say of its disk. Without room it takes up nothing new, and is sent only what
    // it has already: that it may still acknowledge.
    void room_reported(Room room, Index last);
    [[nodiscard]] Room room() const { return room_; }
    [[nodiscard]] Index reported_last() const { return last_; }
    [[nodiscard]] bool takes(Index index) const { return room_ != Room::none || index <= last_; }

    // Its process died: whatever was under way is gone.
    void lost();
    void hear(Instant now);
    [[nodiscard]] Instant heard() const { return heard_; }
    [[nodiscard]] bool is_lost() const { return lost_; }

    std::uint64_t acknowledged_round = 0;  // of heartbeats
    Index sent_commit;                     // the highest commit index that a message to it carried
    std::uint64_t sent_round = 0;
    EntryId sent_last;  // The last Append ended here.
    SendWindow window;
    Pace pace;
    RecentAppends recent_appends;
    Activity activity;

  private:
    void probe_from(Index next);
    [[nodiscard]] bool awaits_answer() const;

    NodeId id_;
    Index match_;
    Index next_;
    Mode mode_ = Mode::probe;
    bool probe_sent_ = false;
    std::uint64_t probe_bytes_ = 0;

    struct Sent {
        Index last;
        std::uint64_t bytes;
    };
    std::deque<Sent> in_flight_;
    std::uint64_t bytes_in_flight_ = 0;

    Room room_ = Room::unknown;
    Index last_;  // of its log, when it said so

    Instant heard_;
    bool lost_ = false;
    bool silent_ = false;              // no answer since the last heartbeat, though one was due
    std::uint64_t suspect_round_ = 0;  // the heartbeat whose answer decides whether messages were lost
    Index suspect_sent_;               // what had been sent by then
};

}  // namespace kvbus::raft
