// The status of a node, with all its metrics: see Client::status(). Plain data.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/types.h>

namespace kvbus {

// A histogram. Bucket i counts what took up to `first_us << i` microseconds, and more than the bucket before.
// The last one counts all that took longer. There are no buckets while nothing was counted.
struct Latencies {
    static constexpr std::uint64_t first_us = 125;
    static constexpr std::size_t buckets = 18;  // so the last bound is 8.192 s

    std::uint64_t sum_us = 0;
    std::vector<std::uint64_t> counts{};
};

// A latency runs from the event loop iteration that read a request to the end of the one that answered it.
struct RequestLatencies {
    std::string type;  // "put", "range"
    Latencies latencies;
};

// Another member, as the node sees it.
struct PeerStatus {
    NodeId id;
    std::string name;
    bool is_learner = false;
    std::uint64_t silence_ms = 0;  // since its last message; members greet each other every second
    std::uint64_t lag = 0;         // entries that it has not acknowledged; only a leader knows
    bool runs_twice = false;       // A second process runs from a copy of the member's data directory.

    [[nodiscard]] bool is_silent() const { return silence_ms > 3000; }
};

// A figure that a node of an older release does not send keeps its default.
struct EndpointStatus {
    Header header;
    std::string endpoint;  // the endpoint that was queried
    std::string name;
    std::string version;  // of the program, such as "0.4.0"
    std::string role;     // leader, follower or candidate; a learner is a follower
    std::uint64_t commit = 0, applied = 0, last = 0, durable = 0;  // log indexes
    std::uint64_t state_hash = 0;                       // at `applied`; equal on all nodes at equal indexes
    std::uint64_t keys = 0, bytes = 0, sessions = 0;    // bytes: of live keys and values
    std::uint64_t disk_bytes = 0, disk_free_bytes = 0;  // taken by log and snapshots, and left for them

    // Since the node started:
    std::uint64_t cpu_us = 0, rss_peak_bytes = 0, uptime_ms = 0;
    std::uint64_t writes_applied = 0, reads_served = 0, bad_client_frames = 0, bad_peer_frames = 0;
    std::uint64_t elections = 0;  // elections that this node won
    std::uint64_t disk_syncs = 0, log_entries = 0, loop_turns = 0;
    std::uint64_t client_frames_in = 0, client_frames_out = 0, peer_frames_in = 0, peer_frames_out = 0;
    std::uint64_t bad_client_connections = 0, bad_peer_connections = 0;  // without a ZeroMQ handshake so far
    std::uint64_t frames_dropped = 0;  // to clients and nodes that were gone or did not keep up
    std::uint64_t wake_ups = 0;        // wake-ups of all threads

    // Now:
    std::uint64_t loop_busy_permille = 0;  // in the last second or more; 1000: the node is saturated
    std::uint64_t history_bytes = 0;       // of overwritten and removed values that can still be read
    Revision compacted;                    // the first that can be read; none: nothing is compacted
    std::uint64_t leases = 0;
    std::uint64_t watches = 0, campaigns = 0;  // requests that wait at this node
    std::uint64_t log_start = 0;               // the log holds the entries after this index
    std::uint64_t snapshot_index = 0;          // the last log index in the snapshot on disk; 0: there is none
    std::uint64_t snapshot_bytes = 0;
    std::uint64_t snapshots_installed = 0;  // received from other nodes, since the start
    std::uint64_t memory_bytes = 0;         // the approximate size of the state
    std::uint64_t memory_limit_bytes = 0;   // Writes are rejected above this limit; 0 means no limit.
    std::vector<Alarm> alarms;              // active alarms
    // The cluster's level as the node knows it, and the highest level that the node reads. No node can go
    // back to a release that does not read the cluster's level.
    std::uint64_t level = 1, reads_level = 1;
    bool is_learner = false;  // the node gets all entries and has no vote

    bool has_keys = false;
    bool is_open_to_network = false;  // a port without keys listens beyond loopback
    // Counts since the start: connections with unknown keys, and requests without a key or a permission.
    std::uint64_t refused_connections = 0, refused_requests = 0;
    // Use of the unauthenticated port (kvd --listen-plain); 0 without that port.
    std::uint64_t plain_connections = 0;  // open now
    std::uint64_t plain_idle_ms = 0;      // since its last request, or since the start
    std::string plain_client;             // the address that sent that request

    // Since the node started:
    std::uint64_t leader_changes = 0;
    std::uint64_t proposals = 0;        // writes that this node proposed as the leader
    std::uint64_t requests_failed = 0;  // for lack of a leader, a quorum, time or capacity
    std::uint64_t requests_slow = 0;    // requests above 100 ms, except those meant to wait
    std::uint64_t loop_busy_us = 0;
    std::uint64_t archive_entries_lost = 0;  // entries that kvd --archive-dir could not store
    Latencies syncs{};                       // WAL sync times
    std::vector<RequestLatencies> requests{};

    // Now:
    std::uint64_t requests_under_way = 0;
    std::uint64_t client_connections = 0;
    std::uint64_t rss_bytes = 0;
    std::uint64_t disk_free_min_bytes = 0;  // The node raises NOSPACE below this value.
    std::uint64_t sync_us = 0;         // the recent average, or the age of the sync in progress if greater
    std::uint64_t time_of_day_ms = 0;  // since 1970, by the node's clock
    std::vector<PeerStatus> peers{};
};

}  // namespace kvbus
