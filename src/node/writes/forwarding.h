// Forwards a follower's writes to the leader, and resends them until one answers. Owned by the loop thread.
//
// The bus may duplicate a frame, and a leader may propose a command and die before it replies. Every
// forwarded command therefore has a session, the client's or this node's, and is applied at most once. Each
// copy has its own id. A write has failed only once all its copies were finally refused (duplicate_filter.h).
//
// Invariant: no copy is made after a write's deadline, and a write is answered only once this node has
// applied it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/pending.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class Forwarding {
  public:
    // `session` is unique to this process. At most `session_window` of its sequences may be unanswered.
    Forwarding(ClientId session, std::uint64_t session_window);

    void hold(const machine::Command& command, PendingWrite write);

    // Returns the unsent commands that fit one frame. The views are valid until another method is called.
    [[nodiscard]] wire::Forward take_unsent(Instant now);

    // Returns all writes, for this node to propose as the new leader.
    [[nodiscard]] std::vector<QueuedWrite> take_all();

    // Keeps the leader's answer for take_answered(), unless it is late or a duplicate.
    void answered(Instant now, const wire::ForwardedOutcome& answer);
    struct Answered {
        QueuedWrite queued;
        wire::ForwardedOutcome answer;
    };
    // Returns the writes that have failed, and those whose commands `is_applied` finds in this node's own
    // state.
    [[nodiscard]] std::vector<Answered> take_answered(
        const std::function<bool(const machine::Command&)>& is_applied);

    struct Refusal {
        std::string_view reason;
        bool is_final = false;       // Whether the refused copy will never take effect.
        bool by_any_leader = false;  // Another leader would say the same.
    };
    // The leader rejected or lost this copy. Returns the write if by_any_leader and no copy can apply.
    // Otherwise the write is resent later, or to the next leader.
    [[nodiscard]] std::optional<QueuedWrite> refused(Instant now, std::uint64_t copy, const Refusal& refusal);

    void leader_changed();

    // No further copy of these writes is made.
    [[nodiscard]] std::vector<PendingWrite> take_if(
        const std::function<bool(const PendingWrite&)>& is_unwanted);
    [[nodiscard]] bool has_resends() const { return has_resends_; }  // since the last take_unsent()

    struct Expired {
        PendingWrite write;
        std::string reason;  // for the client
    };
    // Removes the writes that have timed out, and resends overdue ones, since the bus may lose a frame. A
    // write is not overdue while recent answers have taken half as long: it then waits on the link or at the
    // leader.
    [[nodiscard]] std::vector<Expired> expire(Instant now, Duration round_trip = {});

    [[nodiscard]] bool empty() const { return entries_.empty(); }
    [[nodiscard]] std::uint64_t cost() const { return cost_; }

  private:
    enum class Stage : std::uint8_t {
        here,       // A copy is to be sent.
        at_leader,  // The latest copy has no reply yet.
        waiting,    // The latest copy was refused.
        answered,   // The leader has applied the write, and this node has not.
    };
    struct Entry {
        QueuedWrite queued;
        Stage stage = Stage::here;
        Instant since;  // The stage at_leader or waiting began at this time.
        Sequence own;   // Zero if the command has its client's session.
        std::string reason;
        std::uint32_t repeats = 0;  // Counts the resends to the current leader.

        // Copies that may take effect. The first has the id of the entry.
        bool first_copy_is_out = false;
        std::vector<std::uint64_t> later_copies;
        std::uint64_t last_copy = 0;

        [[nodiscard]] bool awaits_leader() const {
            return stage == Stage::at_leader || stage == Stage::waiting;
        }
        [[nodiscard]] std::string reason_for_expiry() const;
        [[nodiscard]] bool was_sent() const { return last_copy != 0; }
        [[nodiscard]] bool may_be_applied() const { return first_copy_is_out || !later_copies.empty(); }
    };
    using Entries = std::map<std::uint64_t, Entry>;
    [[nodiscard]] Entries::iterator entry_of(std::uint64_t copy);
    [[nodiscard]] std::uint64_t add_copy(std::uint64_t id, Entry& entry);
    void drop_copy(std::uint64_t copy, Entry& entry);
    [[nodiscard]] QueuedWrite take(Entries::iterator entry);
    void queue_again(std::uint64_t id, Entry& entry);
    [[nodiscard]] machine::Command command_of(const Entry& entry) const;
    [[nodiscard]] bool is_beyond_window(const Entry& entry) const;

    Entries entries_;
    std::map<std::uint64_t, std::uint64_t> later_copies_;  // Maps the id of a copy to its entry.
    std::deque<std::uint64_t> unsent_;                     // May contain the ids of removed entries.
    std::vector<wire::ForwardedOutcome> answers_;  // Each has the id of its entry, which may be removed.
    std::uint64_t cost_ = 0;
    bool has_resends_ = false;
    Duration slowest_answer_{};  // Longest recent wait for an answer; valid until its expiry.
    Instant slowest_answer_expiry_ = at_once;
    ClientId session_;
    std::uint64_t session_window_;
    Sequence last_own_;
    std::set<Sequence> own_;  // Has the unanswered sequences of session_.
    std::uint64_t origin_;    // The first id is random, so that replies to an earlier process do not match.
    std::uint64_t next_id_ = origin_;
};

}  // namespace kvbus::node
