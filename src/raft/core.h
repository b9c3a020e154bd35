// The consensus core: Raft as a pure state machine. Messages, the passage of time and finished disk writes go
// in; messages, disk writes, committed entries and read grants come out. No I/O, no clock, no locks, no
// threads.
//
// Owned by one thread. Inputs change the core only; everything it wants done is collected by take(), which
// the owner calls once after each round of inputs, and carries out in this order: send, submit the write,
// apply, answer reads.
//
// Always true (raft/invariants.h checks it): commit <= last; durable <= last; a vote or an acknowledgement
// leaves the node only after the write that it depends on is durable; a leader counts itself only up to its
// own durable index; what is gone from the log is covered by a snapshot.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <kvbus/error.h>

#include "raft/health.h"
#include "raft/message.h"
#include "raft/types.h"

namespace kvbus::raft {

// One atomic change of the disk. Writes are carried out and acknowledged in the order of their ids.
struct Write {
    // A received snapshot takes the place of the log, or, when the disk was told of the snapshot's last
    // entry, of the log's part up to that entry: what follows it then stays.
    struct Install {
        SnapshotMeta snapshot;
        bool keeps_log = false;
    };

    WriteId id;
    std::optional<HardState> hard_state;
    std::optional<Install> install;      // first of all; hard_state then holds the commit index
    std::optional<Index> truncate_from;  // then drop this entry and all after it; none when a log is replaced
    std::vector<Entry> append;           // then add these, contiguous
    std::vector<Envelope> then_send;     // promises: to be sent once this write and all before it are durable

    // Nothing to store: durable as soon as the writes before it are.
    [[nodiscard]] bool only_promises() const {
        return !hard_state && !install && !truncate_from && append.empty();
    }
};

struct Ready {
    std::vector<Envelope> send;
    std::optional<Write> write;
    std::vector<Entry> apply;  // newly committed, in order, each exactly once
    std::vector<ReadGrant> reads;
    std::vector<LogFetch> fetch;        // answered by fetched(), at most one outstanding per follower
    std::optional<SnapshotMeta> offer;  // by the leader: to be fetched from its holder and given to install()
    std::optional<Role> role;           // when it changed since the last take()
    bool has_new_members = false;       // membership() is another one than at the last take()
};

// What one node knows of another's log; only a leader has any.
struct FollowerStatus {
    NodeId id;
    Index match;
    Index next;
    bool heard_lately = false;        // within the last election timeout
    bool needs_snapshot = false;      // what it needs next is gone from the leader's log
    Room room = Room::unknown;        // as it last said
    bool has_latest_record = false;   // It is a witness, and has acknowledged that record.
    Health health = Health::unknown;  // A witness is either current or has failed.
    // Counts the entries and parts of snapshots that it has got in this term.
    std::uint64_t delivered_bytes = 0;
    bool is_saturated = false;  // It lacks committed entries because its link or its disk is too slow.
    bool is_silent = false;     // It has failed by not answering, rather than by a log that stands still.
};

// What a leader knows of the record at the voting witness.
enum class RecordState : std::uint8_t {
    stored,   // The witness has a record of this leader, or there is no witness.
    missing,  // The witness is blank, or has acknowledged no record of this term yet.
    overdue,  // A record has stayed unacknowledged for two long election timeouts.
};

struct Status {
    Role role;
    Index commit;
    Index last;
    Index durable;
    std::uint64_t ignored = 0;  // messages that made no sense: from strangers, or impossible in their term
    std::vector<FollowerStatus> followers;
    Index snapshot;   // the last entry that this node's snapshot covers; zero without one
    Index log_start;  // the entry before the first that is on disk
};

class Core {
  public:
    Core(const Config& config, Boot boot, Instant now);
    Core(Core&&) noexcept;
    Core& operator=(Core&&) noexcept;
    ~Core();

    // Bad input, whoever sends it, is ignored and counted in Status::ignored.
    void step(Instant now, NodeId from, const Message& message);
    void tick(Instant now);  // does what is due; harmless when nothing is

    // When tick() must be called next. Changes with every input.
    [[nodiscard]] Instant deadline() const;

    // Appends one entry per blob to the leader's log. The id of the first one; unavailable when this node
    // does not lead, overloaded when too much waits to be committed. Whether it commits shows only in
    // Ready::apply.
    [[nodiscard]] Result<EntryId> propose(Instant now, std::span<const Blob> batches);

    // Starts a linearizable read on any node (thesis 6.4). The grant comes in a later Ready; it does not come
    // when the leader changes meanwhile, so the caller keeps a deadline and may ask again. Unavailable when
    // no leader is known. Ids rise, and a grant also holds for all reads with a lower id.
    [[nodiscard]] Result<ReadId> read(Instant now);

    void persisted(Instant now, WriteId through);
    void fetched(Instant now, const LogFetch& fetch, std::vector<Entry> entries);

    // A snapshot of this node's own is durable, and the log on disk now begins after `log_start`. Followers
    // that need what is gone are offered the snapshot. A snapshot must not be published any more when one of
    // more was installed meanwhile.
    void compacted(Instant now, const SnapshotMeta& snapshot, EntryId log_start);

    // All bytes of an offered snapshot are durable and known to be good. True: the owner takes its state at
    // once as that after `snapshot.last`, and the next take() goes on from there. False: the node got as far
    // by itself meanwhile, or leads; nothing changes.
    [[nodiscard]] bool install(Instant now, const SnapshotMeta& snapshot);

    // Has the cluster consist of these members from now on, without `outgoing`. Where voters change both the
    // old and the new ones must agree, in two steps (4.3), the second of which the core takes by itself. The
    // entry of the first; the change is complete once applied_membership() has no outgoing voters and that
    // entry is applied. Unavailable when this node does not lead, or not long enough, or when the change
    // before is under way; invalid_argument for what can be no membership.
    [[nodiscard]] Result<EntryId> reconfigure(Instant now, Membership target);
    [[nodiscard]] Result<void> may_reconfigure() const;  // unavailable as above

    // Has a voter lead in this node's place as soon as it has all of the log; nothing is proposed until then,
    // or until an election timeout has passed in vain. Unavailable when this node does not lead,
    // invalid_argument when `to` is no other voter.
    [[nodiscard]] Result<void> hand_over(Instant now, NodeId to);

    // This node must not lead: it steps down if it does, and stands for no election until it may again. It
    // votes and acknowledges as before, which is about its log and not about what it makes of it.
    void abstain(Instant now, bool abstains);

    // This node stands for no election any more. A leader leads on until it has handed over.
    void begin_to_stop();
    // This leader is about to stop. No witness stands in for the rest of its term (rule 19 of
    // raft/witness.h).
    void release_witnesses();

    // What this node tells its leader of the room on its disk. Without any it passes over entries that are
    // new to it, as if they had been lost on the way; it hears its leader, votes and acknowledges what it
    // has. When it leads, propose() refuses.
    void set_room(Room room);
    void store_commit();  // The next take() writes the commit index, if the stored one trails.
    void set_log_window(std::uint64_t bytes);       // in place of Config::log_window_bytes
    [[nodiscard]] std::uint64_t log_bytes() const;  // of the entries in memory

    // Whether a majority has enough room for writes that grow, as far as this leader heard; who says nothing
    // of it counts as having it. False when this node does not lead.
    [[nodiscard]] bool most_have_room() const;

    // The process of `peer` is known to have died. A follower of it starts an election without waiting for
    // the timeout; safety never depends on it.
    void peer_lost(Instant now, NodeId peer);

    // The measured round trip to the other voters, which the quick elections after peer_lost() or a restart
    // allow for.
    void set_round_trip(Duration round_trip);

    // For a heartbeat interval, a leader sends all news to this follower at once (raft/pacing.h).
    void suspend_pacing(Instant now, NodeId follower);

    // A large frame that is no Raft message is on its way to this follower, and delays its heartbeats.
    void link_is_busy(NodeId follower, std::uint64_t bytes);
    // Such a frame is on its way from this follower, and delays its replies.
    void frame_announced(Instant now, NodeId follower, std::uint64_t bytes);
    // A follower has asked for a part of the snapshot, which is progress although its log stands still.
    void snapshot_part_sent(Instant now, NodeId follower, std::uint64_t bytes);
    // The log on disk should go on from this entry, for the followers that advance through it, and for
    // absent ones that have at least the entry `absent_min`.
    [[nodiscard]] std::optional<Index> log_needed_after(Index absent_min) const;
    // Whether a follower waits for its link, or its health is returning, catching_up or lagging.
    [[nodiscard]] bool has_follower_behind() const;

    // A leader passes it on in its records. At each take() it must have the committed_membership().
    void set_witness_config(WitnessConfig witness_config);
    [[nodiscard]] const std::optional<WitnessRecord>& witness_record() const;  // of this witness
    // While a witness stands in, only these members may have the newest entries. The leader and the witness
    // know them.
    [[nodiscard]] std::vector<NodeId> holders() const;
    // A witness has told this candidate that it needs the vote of one of these members.
    [[nodiscard]] const std::vector<NodeId>& needed_holders() const;
    // Whether a witness stands in for this voter. A follower assumes so until its leader has denied it.
    [[nodiscard]] bool is_stood_in_for() const;
    // Whether the members that a witness stands in for have this leader's whole log.
    [[nodiscard]] bool stands_in_without_use() const;
    [[nodiscard]] RecordState record_state() const;  // `stored` unless this node leads

    // The memory of `spare`, which is empty, serves for the next Ready::send.
    [[nodiscard]] Ready take(std::vector<Envelope> spare = {});

    [[nodiscard]] Status status() const;
    // Of the log's entries after `index`; nothing when they are not all in memory.
    [[nodiscard]] std::optional<std::uint64_t> bytes_after(Index index) const;
    [[nodiscard]] Role role() const;
    [[nodiscard]] Index durable() const;
    [[nodiscard]] Index commit() const;
    [[nodiscard]] Index last() const;
    [[nodiscard]] bool has_in_memory(EntryId entry) const;
    [[nodiscard]] std::optional<Term> term_of(Index index) const;  // nothing unless the entry is in memory
    [[nodiscard]] Instant quorum_heard() const;                    // when this leader last heard a quorum
    // From `first` on, committed or not; none if that one is not in memory.
    [[nodiscard]] std::vector<Entry> entries_in_memory(Index first, std::uint64_t bytes_max) const;
    [[nodiscard]] std::vector<Entry> unapplied() const;  // what take() has not handed out, committed or not
    [[nodiscard]] const Membership& membership() const;  // in effect: the last in the log
    [[nodiscard]] const Membership& applied_membership() const;  // as of what take() has handed out to apply
    [[nodiscard]] const Membership& committed_membership() const;

    struct State;  // raft/state.h: for the core's own files and the invariants
    [[nodiscard]] const State& state() const;

  private:
    std::unique_ptr<State> state_;
};

}  // namespace kvbus::raft
