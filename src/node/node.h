// A node without its I/O: joins the consensus core and the state machine, and turns client requests into
// proposals and reads. Owned by the loop thread. Time is an argument; sockets, disks and clocks are behind
// node/ports.h.
//
// A turn: any number of inputs (frames, disk completions, lost peers), then one call of turn(), which
// proposes the open batch, takes the core's Ready once, and hands out what came of it. Batching falls out of
// that; there are no timers for it.
//
// The work is done by the parts in state.h, each in the folder of its subject.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "machine/machine.h"
#include "node/auth/token_lifetime.h"
#include "node/health.h"
#include "node/memory/budget.h"
#include "node/ports.h"
#include "node/snapshot_policy.h"
#include "raft/core.h"
#include "wire/client_frames.h"
#include "wire/key_file.h"
#include "wire/limits.h"
#include "wire/member_form.h"
#include "wire/members.h"

namespace kvbus::node {

class DatabaseFiles;  // node/snapshots/database_files.h
class HistoryStore;   // node/history/history_store.h

// One line of the audit log. The views last for the call.
struct AuditRecord {
    std::string_view user{};  // empty: a client without a key, or the leader
    std::string_view host{};
    std::string_view action{};
    std::string target{};
    Code result = Code::ok;
    std::uint64_t left_out = 0;  // refusals before this one
    // Of a client of etcd's API.
    std::uint32_t port = 0;
    std::string_view certificate{};
};

struct Config {
    ClusterId cluster;
    NodeId self;
    ClientId session;  // of this process, random: for writes that it forwards for clients that have none
    // Random, for membership/founding_guard.h. With 0 the node knows no foundings, like a release before
    // 0.19.
    std::uint64_t founding_id = 0;
    std::string name;
    std::string client_url;       // advertised to clients
    std::string peer_url;         // advertised to other nodes
    std::string advertised_peer;  // under kvbus-etcd: the same as a wire::PeerAddress with all URLs
    std::string machine_name;     // for people who look for this process
    std::vector<Member> moved;    // names and peer URLs of members that are elsewhere than the log says
    std::optional<wire::KeyFile> keys;
    MemberForm form = MemberForm::kvd;
    std::string token_key;  // under kvbus-etcd: random, and new for each process
    TokenLifetime token_lifetime;
    std::string replaced_keys;  // the fingerprint of other keys in the state, which `keys` may replace
    std::string plain_url;      // advertised to clients without a key, by a node with keys
    std::string etcd_urls;      // advertised to etcd's clients: Member::etcd_urls
    std::function<void(const AuditRecord&)> audit;  // optional
    bool audits_writes = false;
    // They apply to every caller of kvbus-etcd, and under kvd to the clients of etcd's API.
    wire::MemberRules member_rules;
    raft::Config raft;
    machine::Limits machine;
    std::size_t request_bytes_max = wire::limits::usual_request_bytes;  // of clients; not of forwarded writes
    std::size_t txn_operations_max =
        wire::limits::txn_operations_max;           // and comparisons, in one list of a transaction
    std::uint64_t in_flight_requests_max = 65'536;  // above them requests are refused as overloaded
    std::uint64_t in_flight_bytes_max = 64 << 20;
    std::uint64_t write_window_bytes_min = 256 << 10;              // writes/write_window.h
    Duration write_batch_wait_max = std::chrono::milliseconds{8};  // writes/write_batcher.h
    // Watches and requests for a lock wait for a change, and do not count as in flight.
    std::uint64_t watches_max = 100'000;
    std::uint64_t watches_bytes_max = 64 << 20;  // of their keys
    std::uint64_t campaigns_max = 100'000;
    Duration request_timeout = std::chrono::seconds{5};  // when the client names none
    Duration request_timeout_max = std::chrono::seconds{60};
    machine::Level reads = machine::level_newest;  // what this node says that it reads
    machine::Level held_level{};                   // the cluster's level is not raised above it; none: it is
    std::uint64_t leader_priority = 0;             // preferred_leader.h
    Duration preference_wait = std::chrono::seconds{15};  // for which a preferred member must be healthy
    std::uint64_t vote_lag_bytes_max = 1 << 20;  // of the log, that a learner may lack when it gets its vote
    // A node that begins a cluster alone serves nobody for so long: it may have been meant for another one,
    // whose members greet it by then.
    Duration lone_wait{};
    // How long after its first election a new cluster waits for absent members: membership/bootstrap.h.
    Duration bootstrap_wait{};
    // The node makes a linearizable read of its own this often, for health(). Zero: only once.
    Duration read_probe_interval{};
    SnapshotPolicy snapshots;
    std::uint64_t disk_free_bytes_min = usual_disk_free_min;  // below it writes are refused that may grow
    std::uint64_t memory_limit_bytes = 0;                     // above it the same; 0: none
    MemoryBudget memory;
    Duration history_age_min{};               // machine::MemoryLimits
    ProcessMemory* process_memory = nullptr;  // optional; outlives the node
    // Fills in the figures of the status that only the process around the node knows; optional.
    std::function<void(wire::NodeStatus&)> add_process_figures;
    std::function<wire::CertificateStatus()> certificate;  // optional
    // Gets each entry once it is applied; optional.
    std::function<void(const raft::Entry&, std::uint64_t state_hash)> archive;
    HistoryStore* history_store = nullptr;  // Optional; it outlives the node.
    bool records_history = true;            // If not, the store is only read.
    std::vector<std::string> unrecorded_prefixes;
    std::vector<NodeSetting> settings;  // as the process was told them, for operators

    [[nodiscard]] bool has_users() const { return keys || follows_etcd(form); }
    // A small request to the leader is repeated after this time. The reply to an earlier copy still counts.
    [[nodiscard]] Duration resend_interval() const { return 4 * raft.heartbeat_interval; }
    [[nodiscard]] Instant deadline(Instant now, Duration timeout) const {
        return now + std::min(timeout, request_timeout_max);
    }
};

// What the disk held when the process started: see storage/log_loader.h.
struct Boot {
    raft::Boot raft;
    machine::Machine machine{};                        // everything up to raft.base applied
    std::optional<wire::SnapshotManifest> snapshot{};  // the current one; raft.snapshot is its meta
    std::uint64_t log_bytes = 0;                       // of the entries after it, up to raft.base
    std::optional<std::string> corrupt{};  // how this node's state differed from the others', before
    std::uint64_t purged = 0;              // the number of the last complete purge: disk/purge.h
    std::string offsite_copies{};
};

// The end of the log on a node's disk.
struct LogPosition {
    ClusterId cluster;
    Index index;
    std::uint64_t epoch = 0;  // The id of the newest epoch tells histories of one cluster apart.
};

// The state after all entries of a stopped node's log. The node may not know that the last ones were
// committed and acknowledged, so they count, as in a recovery from quorum loss.
struct FinalState {
    machine::Machine machine;
    raft::Membership membership;
    machine::Level committed_level;
    LogPosition position;
};

// What a gateway in this process should have in flight, in bytes with request_overhead_cost for each write.
struct WriteCredit {
    std::uint64_t window = 0;  // for each of its threads: enough to keep the cluster busy
    std::uint64_t memory = 0;  // for all threads together: what the node queues without a refusal
};

struct Ports {
    Transport& transport;
    Disk& disk;
    Replies& replies;
};

class Node {
  public:
    Node(Config config, Boot boot, Ports ports, Instant now);
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    // Inputs. Bytes from outside may be anything; what makes no sense is counted and dropped, or answered
    // with an error. The reason is logged at level debug.
    void client_frame(Instant now, const Route& route, std::string_view body);
    // Refuses all that is asked for in a frame that there is no time for.
    void surplus_client_frame(const Route& route, std::string_view body);
    void peer_frame(Instant now, std::string_view bytes,
                    std::string_view key = {});  // that its sender has proved
    void persisted(Instant now, raft::WriteId through);
    void fetched(Instant now, const raft::LogFetch& fetch, std::vector<raft::Entry> entries);
    void peer_lost(Instant now, NodeId peer);
    // What the disk says of snapshots, see ports.h. `log_start`: the entry before the first that is left.
    void published(Instant now, const wire::SnapshotManifest& manifest, raft::EntryId log_start);
    void unpublished(std::uint64_t snapshot);  // the disk had no room for it
    void loaded(Instant now, const wire::SnapshotManifest& manifest, Result<machine::Machine> machine);
    void chunk_read(Instant now, const wire::SnapshotChunk& chunk);  // without bytes: no such chunk
    void purged(Instant now, const PurgeReport& report);

    void turn(Instant now);
    // For the latency of the requests that the turn answered. Without it they end with the beginning of the
    // next turn, and no turn counts as slow (long_work.h).
    void turn_ended(Instant now);
    // Whether the next turn follows without a wait, and other threads should have the core first.
    [[nodiscard]] bool should_yield(Instant now) const;
    void yielded(Instant from, Instant to);

    // `clients` must stay valid for as long as the node is used.
    void set_api_clients(ApiClients* clients);
    [[nodiscard]] WriteCredit write_credit(Instant now) const;
    // Whether the memory pressure is so high that the history yields. Unlike status(), it makes no system
    // call.
    [[nodiscard]] bool is_short_of_memory() const;

    // Takes request_timeout, disk_free_bytes_min, memory_limit_bytes, memory, history_age_min,
    // machine.history, snapshots, txn_operations_max, held_level, leader_priority and settings from there.
    void change_settings(Instant now, const Config& config);

    // A leader first hands over (health/clean_stop.h). A second call ends that wait.
    void begin_to_stop(Instant now);
    [[nodiscard]] bool may_stop() const;
    // Has the next start apply all that is applied now, also without a leader. That may take a sync.
    void store_commit_index(Instant now);
    void flush_history();  // Call it after the last turn, so that the last changes keep their times.

    // When turn() must be called at the latest, though nothing comes in.
    [[nodiscard]] Instant deadline() const;

    // Whether the process did not run for so long that what waits to be read may be older than what sessions
    // remember: a copy of a write would be applied again. To be asked before inputs; it must then end, and
    // its connections with it.
    [[nodiscard]] bool stood_still(Instant now) const;

    // Whether this node was a member of the cluster, and is none any more: its process must end, and what it
    // holds is of no use to anybody.
    [[nodiscard]] bool is_removed() const;
    // The leader knows that this node has stored entries, but its log is empty.
    [[nodiscard]] bool has_lost_log() const;
    // Whether the node dropped its state for a snapshot that then failed to load. The process must end; its
    // disk has the former state.
    [[nodiscard]] bool has_lost_state() const;
    // Whether a record in memory does not match its hash. The node serves nothing; its disk is intact.
    [[nodiscard]] bool is_damaged() const;

    [[nodiscard]] Admission admission(Port port, std::string_view key) const;
    [[nodiscard]] const std::vector<std::string>& cluster_keys() const;  // There are two during a rotation.
    // The fingerprint of other keys that this node found in the state as a leader; it serves nobody then.
    [[nodiscard]] std::string_view foreign_keys() const;
    void refused_connection(Instant now, Port port, std::string_view key, std::string_view host);

    // True once the node has a leader and has applied what was committed when it learned of it.
    [[nodiscard]] bool serving() const;

    // Good, when it also has no alarm. Some comparisons: to be asked in every turn.
    [[nodiscard]] Health health() const;

    [[nodiscard]] wire::NodeStatus status(Instant now) const;
    [[nodiscard]] std::vector<Alarm> alarms(Instant now) const;
    [[nodiscard]] const machine::Machine& machine() const;
    [[nodiscard]] const raft::Core& core() const;
    [[nodiscard]] LogPosition log_position() const;
    // The free space that other files on this disk must leave to the log and the snapshots.
    [[nodiscard]] std::uint64_t disk_bytes_needed() const;
    // Returns null if the state must not be served.
    [[nodiscard]] DatabaseFiles* database_files();
    // Returns nothing if the state must not be served. The node may only be destroyed afterwards.
    [[nodiscard]] std::optional<FinalState> take_final_state();

    // The bus drops what it cannot read before it reaches the node, and counts it here.
    void count_bad_client_frame();
    void count_bad_peer_frame();

  private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace kvbus::node
