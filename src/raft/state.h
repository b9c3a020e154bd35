// The data of the core, for the core's own files. Each group of fields belongs to the file named with it;
// everything else only reads it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/random.h"
#include "raft/core.h"
#include "raft/log.h"
#include "raft/membership.h"
#include "raft/progress.h"
#include "raft/quorum.h"

namespace kvbus::raft {

// election.cc
struct Election {
    Instant deadline;          // to campaign, unless a leader is heard before; unused while leading
    Instant leader_heard;      // of the known leader
    VoteTally tally;           // of the campaign under way
    bool abstains = false;     // never campaigns
    bool is_stopping = false;  // Core::begin_to_stop()
    Duration round_trip{};     // Core::set_round_trip()

    // After the death of a leader was reported (peer_lost):
    NodeId lost_leader;        // until another is known
    Instant last_words_until;  // what it sent before it died may still arrive
    Instant hurry_until;       // campaigns are repeated quickly until then

    std::set<NodeId> denied_candidates;  // see note_denied_candidate(); cleared when a leader is heard

    Instant campaign_began;
    // These have not answered the last pre-vote. A missing vote says less, since it waits for a disk.
    std::vector<NodeId> absent_voters;
    std::vector<Envelope> deferred_requests;  // for the votes of witnesses; rule 20 of witness.h
    std::vector<NodeId> needed_holders;       // Core::needed_holders()
};

// silence.cc
struct Silence {
    Term term;                       // in which a leader was last heard
    Instant steady_from;             // leaders count as steady from then on
    Instant early_pre_vote = never;  // the next one
    Instant resumed;                 // the end of this node's last stall
};

// read_index.cc
struct WaitingRead {
    NodeId node;  // that asked; maybe this one
    ReadId id;
};
struct ReadRound {
    std::uint64_t round;  // of heartbeats, that must be acknowledged by a quorum
    Index index;
    std::vector<WaitingRead> reads;
};

// handover.cc
struct Handover {
    NodeId to;
    Instant until;         // then this node leads on, if it may
    bool is_sent = false;  // the request to take over
};

// witness.cc: what a leader has asked of one witness.
struct WitnessProgress {
    NodeId id;
    WitnessRequest latest{};  // Its serial number is 0 before the first record.
    Instant asked{};
    bool is_acknowledged = false;
    Instant unacknowledged_since = never;  // Later records do not move it.
    bool has_stored_any = false;           // The witness has acknowledged a record of this term.
    bool has_stored_holders = false;       // The witness has a record with the holders of `latest`.
    std::vector<NodeId>
        former_holders{};  // These may be on the witness's disk until `latest` is acknowledged.

    std::uint64_t blank_incarnation = 0;  // The witness has last reported this number.
    std::uint64_t confirming_round = 0;   // The first heartbeat round after that report.

    Instant missed = never;  // stand_in.cc: when its answer was last overdue
};

// stand_in.cc
struct StandIn {
    bool is_needed = false;
    bool has_ended = false;  // Core::release_witnesses()
};

// leadership.cc, replication.cc
struct LeaderState {
    std::vector<Progress> followers;  // all members but this node, in the order of their ids
    Instant heartbeat_due;
    Instant heartbeat_due_max;  // Appends postpone the heartbeat no further than this.
    Instant excused;            // CheckQuorum counts from here at the earliest: this node was stalled before
    std::uint64_t round = 0;    // the last one that was sent
    std::vector<WaitingRead> waiting_reads;
    std::optional<ReadRound> read_round;  // under way
    std::optional<Handover> handover;
    EntryId elected_with;  // The log ended here at the election.
    std::vector<WitnessProgress> witnesses;
    StandIn stand_in;
    // failure_detector.cc
    StallTimer own_stall;
    Index own_durable;
};

// persistence.cc
struct Persistence {
    HardState submitted;            // what the disk holds once all writes in flight are done
    WriteId issued;                 // the last write that was handed out
    WriteId done;                   // the last one that is durable
    WriteId hard_state_written;     // the write that holds the current term and vote
    bool is_commit_wanted = false;  // Core::store_commit()
};

struct Core::State {
    State(const Config& config, Boot boot, Instant now);

    Config config;
    Memberships memberships;  // reconfiguration.cc
    Random random;
    Instant now;  // of the last input

    // Figure 2. Role says the rest: leading <=> leadership, candidates have no leader.
    Term term;
    NodeId vote;
    Log log;
    std::uint64_t log_window_bytes = config.log_window_bytes;
    EntryId log_start;  // the entry before the first on disk; memory may still hold some of what is gone
    Index commit;
    Index applied;  // handed out
    RoleKind kind = RoleKind::follower;
    NodeId leader;

    Election election;
    Silence silence;
    std::optional<LeaderState> leadership;
    Persistence persistence;

    Room room = Room::unknown;                  // on this node's disk
    std::uint64_t answered_round = 0;           // of the leader's heartbeats; follower.cc
    ReadId last_read;                           // read_index.cc
    std::deque<ReadId> forwarded_reads;         // to the leader, unanswered
    std::vector<LogFetch> fetches_outstanding;  // across changes of leader; replication.cc
    std::optional<SnapshotMeta> snapshot;       // the current one; snapshot.cc

    // witness.cc
    std::optional<WitnessRecord> record;  // of this witness
    std::uint64_t incarnation = 0;        // of this witness's process; random
    WitnessConfig witness_config;         // for the witnesses of this leader
    Term
        counted_in;  // The last heartbeat was of this term, and said that no witness stands in for this node.

    // For the next Ready.
    std::vector<Envelope> send;
    std::vector<Envelope> promises;  // sent once what was stored before them is durable
    std::vector<ReadGrant> grants;
    std::vector<LogFetch> fetches_to_send;
    std::optional<Write::Install> install;
    std::optional<SnapshotMeta> offer;
    bool has_new_members = false;
    Role reported_role;
    std::uint64_t ignored = 0;

    void advance(Instant time);
    [[nodiscard]] Role role() const { return {kind, term, leader}; }
    [[nodiscard]] const Membership& membership() const { return memberships.latest(); }
    // Whether it needs nobody else for a quorum.
    [[nodiscard]] bool is_alone() const {
        const Membership& members = membership();
        return members.voters.size() == 1 && members.voters.front() == config.self &&
               members.outgoing.empty();
    }

    template <class Body>
    void send_to(NodeId to, Body body) {
        add(send, to, std::move(body));
    }
    template <class Body>
    void promise_to(NodeId to, Body body) {
        add(promises, to, std::move(body));
    }

  private:
    template <class Body>
    void add(std::vector<Envelope>& envelopes, NodeId to, Body body) const {
        Envelope& envelope = envelopes.emplace_back();
        envelope.to = to;
        envelope.message.term = term;
        envelope.message.body = std::move(body);
    }
};

using State = Core::State;

}  // namespace kvbus::raft
