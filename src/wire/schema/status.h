// The figures of a node's status, in the order of the wire (PROTOCOL.md, 4). A new one goes to the end; kvctl
// prints it under its name, and /metrics under that of its Metric.
#pragma once

#include <kvbus/status.h>

#include "wire/node_status.h"
#include "wire/rules.h"

namespace kvbus::wire {

// Stands in the place of a field's rule. A field whose name ends in _us or _ms is exported in seconds.
struct Metric {
    const char* type;
    const char* name;  // Excludes the prefix "kvbus_".
    const char* help;
    static bool holds(const auto& /*value*/) { return true; }
    static Error error(const char* /*field*/, const auto& /*value*/) { return {}; }
};
constexpr Metric gauge(const char* name, const char* help) {
    return {"gauge", name, help};
}
constexpr Metric counter(const char* name, const char* help) {
    return {"counter", name, help};
}

// A separate kvetcd has these series too.
constexpr Metric queued_calls_metric = gauge("queued_calls", "Calls that wait for their turn.");
constexpr Metric queue_wait_metric =
    gauge("queue_wait_seconds", "The longest wait of a call for its turn, in the last five to ten seconds.");
constexpr Metric refusals_metric =
    counter("refusals_total", "Calls that were refused for load, by the reason.");

void fields(auto& io, Of<Latencies> auto& latencies) {
    io("sum_us", latencies.sum_us);
    io("counts", list(latencies.counts, Latencies::buckets));
}

void fields(auto& io, Of<RequestLatencies> auto& requests) {
    io("type", text(requests.type), name_size);
    io("latencies", requests.latencies);
}

void fields(auto& io, Of<PeerStatus> auto& peer) {
    io("id", peer.id);
    io("name", text(peer.name), member_name_size);
    io("is_learner", peer.is_learner);
    io("silence_ms", peer.silence_ms);
    io("lag", peer.lag);
    io("runs_twice", peer.runs_twice);
}

void fields(auto& io, Of<Alarm> auto& alarm) {
    io("type", text(alarm.type), name_size);
    io("age_ms", alarm.age);
    message_field(io, alarm.message);
}

void fields(auto& io, Of<LinkStatus> auto& link) {
    io("peer", link.peer);
    io("sent_bytes", link.sent_bytes);
    io("received_bytes", link.received_bytes);
    io("send_failures", link.send_failures);
    io("round_trips", link.round_trips);
    io("alarms", list(link.alarms, limits::alarms_max));
}

void fields(auto& io, Of<RefusalCount> auto& refusals) {
    io("reason", text(refusals.reason), name_size);
    io("total", refusals.total);
    io("recent", refusals.recent);
}

void fields(auto& io, Of<LoadShare> auto& share) {
    io("name", share.name);
    io("calls_per_second", share.calls_per_second);
    io("bytes_per_second", share.bytes_per_second);
}

void fields(auto& io, Of<NodeStatus> auto& status) {
    io.optional();
    io("name", text(status.name));
    io("version", text(status.version));
    io("role", text(status.role));
    io("commit", status.commit, gauge("raft_commit_index", "The last log index that is committed."));
    io("applied", status.applied, gauge("raft_applied_index", "The last log index that is applied."));
    io("last", status.last, gauge("raft_last_index", "The last index in the log."));
    io("durable", status.durable, gauge("raft_durable_index", "The last log index on disk."));
    io("state_hash", status.state_hash);
    io("keys", status.keys, gauge("keys", "Live keys."));
    io("bytes", status.bytes, gauge("data_bytes", "Size of the live keys and their values."));
    io("sessions", status.sessions, gauge("sessions", "Client sessions."));
    io("disk_bytes", status.disk_bytes, gauge("disk_used_bytes", "Disk space of log and snapshots."));
    io("disk_free_bytes", status.disk_free_bytes, gauge("disk_free_bytes", "Free disk space."));
    io("cpu_us", status.cpu_us, counter("cpu_seconds_total", "User and system time of the process."));
    io("rss_peak_bytes", status.rss_peak_bytes, gauge("resident_memory_peak_bytes", "Peak resident memory."));
    io("uptime_ms", status.uptime_ms, gauge("uptime_seconds", "Time since the start."));
    io("writes_applied", status.writes_applied,
       counter("writes_applied_total", "Commands that were applied."));
    io("reads_served", status.reads_served, counter("reads_served_total", "Reads that were answered."));
    io("bad_client_frames", status.bad_client_frames,
       counter("bus_bad_client_frames_total", "Malformed frames of clients."));
    io("bad_peer_frames", status.bad_peer_frames,
       counter("bus_bad_peer_frames_total", "Malformed frames of peers."));
    io("elections", status.elections, counter("raft_elections_won_total", "Elections that this member won."));
    io("disk_syncs", status.disk_syncs, counter("disk_syncs_total", "Syncs of the log."));
    io("log_entries", status.log_entries,
       counter("raft_entries_written_total", "Entries that were written to the log."));
    io("loop_turns", status.loop_turns, counter("loop_turns_total", "Event-loop iterations."));
    io("client_frames_in", status.client_frames_in,
       counter("bus_client_frames_received_total", "Frames from clients."));
    io("client_frames_out", status.client_frames_out,
       counter("bus_client_frames_sent_total", "Frames to clients."));
    io("peer_frames_in", status.peer_frames_in,
       counter("bus_peer_frames_received_total", "Frames from members."));
    io("peer_frames_out", status.peer_frames_out,
       counter("bus_peer_frames_sent_total", "Frames to members."));
    io("bad_client_connections", status.bad_client_connections,
       gauge("bus_bad_client_connections", "Connections of clients without a handshake so far."));
    io("bad_peer_connections", status.bad_peer_connections,
       gauge("bus_bad_peer_connections", "Connections of members without a handshake so far."));
    io("frames_dropped", status.frames_dropped,
       counter("bus_frames_dropped_total", "Frames whose receiver was gone or slow."));
    io("wake_ups", status.wake_ups, counter("wake_ups_total", "Wake-ups of all threads."));
    io("loop_busy_permille", status.loop_busy_permille);
    io("history_bytes", status.history_bytes, gauge("history_bytes", "Memory of the MVCC history."));
    io("compacted", status.compacted, gauge("compacted_revision", "The first revision that can be read."));
    io("leases", status.leases, gauge("leases", "Live leases."));
    io("watches", status.watches, gauge("watches", "Idle watches."));
    io("campaigns", status.campaigns, gauge("campaigns", "Requests that wait for a lock."));
    io("log_start", status.log_start, gauge("raft_log_start_index", "The index after which the log begins."));
    io("snapshot_index", status.snapshot_index,
       gauge("snapshot_index", "The last log index in the snapshot."));
    io("snapshot_bytes", status.snapshot_bytes, gauge("snapshot_bytes", "Size of the snapshot."));
    io("snapshots_installed", status.snapshots_installed,
       counter("snapshots_installed_total", "Snapshots from other members."));
    io("memory_bytes", status.memory_bytes, gauge("state_memory_bytes", "Memory of the state."));
    io("memory_limit_bytes", status.memory_limit_bytes,
       gauge("state_memory_limit_bytes", "The quota for the state; 0: no limit."));
    io("alarms", list(status.alarms, limits::alarms_max));
    io("level", status.level, gauge("cluster_level", "The level of the cluster."));
    io("reads_level", status.reads_level,
       gauge("readable_level", "The highest level that the member reads."));
    io("is_learner", status.is_learner, gauge("is_learner", "1 when the member is a learner."));
    io("has_keys", status.has_keys, gauge("has_keys", "1 when the member's ports are encrypted."));
    io("is_open_to_network", status.is_open_to_network,
       gauge("is_open_to_network", "1 when an unauthenticated port listens beyond loopback."));
    io("refused_connections", status.refused_connections,
       counter("refused_connections_total", "Connections with an unknown credential."));
    io("refused_requests", status.refused_requests,
       counter("refused_requests_total", "Unauthenticated or denied requests."));
    io("plain_connections", status.plain_connections,
       gauge("plain_connections", "Open connections at listen-plain."));
    io("plain_idle_ms", status.plain_idle_ms);
    io("plain_client", text(status.plain_client));
    io("leader_changes", status.leader_changes,
       counter("raft_leader_changes_total", "Changes of the leader that the member has seen."));
    io("proposals", status.proposals, counter("raft_proposals_total", "Writes proposed as leader."));
    io("requests_failed", status.requests_failed,
       counter("requests_failed_total",
               "Requests that were unavailable, overloaded, timed out or out of space."));
    io("requests_slow", status.requests_slow,
       counter("requests_slow_total", "Requests that took more than 100 ms."));
    io("loop_busy_us", status.loop_busy_us,
       counter("loop_busy_seconds_total",
               "Time in which the loop thread worked; a rate of 1 is saturation."));
    io("archive_entries_lost", status.archive_entries_lost,
       counter("archive_entries_lost_total", "Entries dropped by the archive."));
    io("syncs", status.syncs);
    io("requests", list(status.requests, 256));
    io("requests_under_way", status.requests_under_way,
       gauge("requests_under_way", "Requests that wait for a quorum."));
    io("client_connections", status.client_connections,
       gauge("client_connections", "Open connections of clients."));
    io("rss_bytes", status.rss_bytes, gauge("resident_memory_bytes", "Memory of the process."));
    io("disk_free_min_bytes", status.disk_free_min_bytes,
       gauge("disk_free_min_bytes", "The threshold for the alarm NOSPACE."));
    io("sync_us", status.sync_us,
       gauge("disk_sync_recent_seconds", "Recent fsync latency, including a sync in progress."));
    io("time_of_day_ms", status.time_of_day_ms,
       gauge("time_seconds", "The clock of the member, since 1970."));
    io("peers", list(status.peers, limits::members_max, Excess::skipped));
    io("peer_frames_dropped", status.peer_frames_dropped,
       counter("peer_frames_dropped_total", "Frames dropped between connected members."));
    io("archive_lag_ms", status.archive_lag_ms,
       gauge("archive_lag_seconds", "Age of the oldest entry that the archive has not synced."));
    io("filesystem_warning", text(status.filesystem_warning));
    io("memory_budget_bytes", status.memory_budget_bytes,
       gauge("memory_budget_bytes", "The memory that the process may take."));
    io("memory_pressure", status.memory_pressure,
       gauge("memory_pressure",
             "0: none; 1: caches shrink; 2: buffers yield, then history is compacted; 3: writers are "
             "slowed; 4: writes are rejected."));
    io("saved_replies_bytes", status.saved_replies_bytes,
       gauge("saved_replies_bytes", "Replies saved for retries; a part of the state."));
    io("fragmented_bytes", status.fragmented_bytes,
       gauge("fragmented_bytes", "Holes between values, which defragmentation frees."));
    io("log_cache_bytes", status.log_cache_bytes, gauge("log_cache_bytes", "Raft entries in memory."));
    io("watch_cache_bytes", status.watch_cache_bytes,
       gauge("watch_cache_bytes", "Compacted events and records retained for watches and large replies."));
    io("snapshot_queue_bytes", status.snapshot_queue_bytes,
       gauge("snapshot_queue_bytes", "Snapshot chunks that wait for the disk."));
    io("network_buffer_bytes", status.network_buffer_bytes,
       gauge("network_buffer_bytes", "Requests in flight, and replies that clients have not read."));
    io("applies", status.applies);
    io("links", list(status.links, limits::members_max, Excess::skipped));
    io("migration_phase", status.migration_phase,
       gauge("migration_phase",
             "Of a live migration from etcd. 0: none; 1: following; 2: verified; 3: finished."));
    io("migration_source", status.migration_source);
    io("state_rebuilds", status.state_rebuilds,
       counter("state_rebuilds_total", "Times that the state was loaded again because memory was damaged."));
    io("disk_history_enabled", status.disk_history_enabled,
       gauge("disk_history_enabled", "1 if the member records the history on disk."));
    io("disk_history_bytes", status.disk_history_bytes,
       gauge("disk_history_bytes", "Disk space of the history on disk."));
    io("disk_history_first_revision", status.disk_history_first_revision,
       gauge("disk_history_first_revision", "The history on disk has no gap from this revision on."));
    io("disk_history_reach_ms", status.disk_history_reach_ms,
       gauge("disk_history_reach_seconds", "How far back the history on disk reaches without a gap."));
    io("export_warning", text(status.export_warning));
    io("held_level", status.held_level,
       gauge("held_level", "The cluster level is not raised above this one; 0: no member holds it."));
    io("records_hash", status.records_hash);
    io("certificate_file", text(status.certificate.file));
    io("certificate_expiry_s", status.certificate.expiry_s,
       gauge("certificate_expiry_timestamp",
             "Unix time at which the certificate that needs renewal first expires; 0: there is none."));
    io("certificate_expires_soon", status.certificate.expires_soon,
       gauge("certificate_expires_soon",
             "1 in the last 30 days of a certificate, or in the last fifth of a shorter life."));
    io("puts", status.operations.puts);
    io("deletes", status.operations.deletes);
    io("transactions", status.operations.transactions);
    io("expired_leases", status.operations.expired_leases);
    io("log_bytes_written", status.log_bytes_written);
    io("slow_applies", status.slow_applies);
    io("late_heartbeats", status.late_heartbeats);
    io("slow_read_indexes", status.slow_read_indexes);
    io("failed_read_indexes", status.failed_read_indexes);
    io("witnesses", list(status.witnesses, limits::members_max));
    io("witness_stands_in", status.witness_stands_in,
       gauge("witness_stands_in",
             "1 at the leader and the witness while the witness stands in for a member."));
    io("is_blank_witness", status.is_blank_witness,
       gauge("is_blank_witness", "1 at a witness that cannot vote, since its data directory is new."));
    io("leader_priority", status.leader_priority, gauge("leader_priority", "The setting leader-priority."));
    io("is_stood_in_for", status.is_stood_in_for,
       gauge("is_stood_in_for", "1 at a member for which the witness stands in; it is not ready."));
    io("witness_lacks_record", status.witness_lacks_record,
       gauge("witness_lacks_record", "1 at a leader whose record the witness has not acknowledged in time."));
    io("witness_version", text(status.witness_version));
    auto& witness = status.witness_report;
    io("witness_disk_free_bytes", witness.disk_free_bytes,
       gauge("witness_disk_free_bytes", "Free disk space, as the witness has last reported it."));
    io("witness_disk_free_min_bytes", witness.disk_free_min_bytes,
       gauge("witness_disk_free_min_bytes", "The witness's disk-free-min; 0: it has reported nothing."));
    io("witness_certificate_file", text(witness.certificate.file));
    io("witness_certificate_expiry_s", witness.certificate.expiry_s,
       gauge("witness_certificate_expiry_timestamp", "The witness's certificate_expiry_timestamp."));
    io("witness_certificate_expires_soon", witness.certificate.expires_soon,
       gauge("witness_certificate_expires_soon", "The witness's certificate_expires_soon."));
    io("slows_writes", status.slows_writes,
       gauge("slows_writes", "1 at a leader that slows the writes down, so that a member can catch up."));
    io("slows_writes_for", text(status.slows_writes_for));
    io("queued_calls", status.queued_calls, queued_calls_metric);
    io("queue_wait_us", status.queue_wait_us, queue_wait_metric);
    io("api_busy_permille", status.api_busy_permille);
    io("refusals", list(status.refusals, 64, Excess::skipped));
    io("load_by_client", list(status.load_by_client, load_shares_max, Excess::skipped));
    io("load_by_prefix", list(status.load_by_prefix, load_shares_max, Excess::skipped));
    io("erasures", status.erasures,
       gauge("erasures", "Erasures of the cluster that the member has applied."));
    io("files_to_erase", status.files_to_erase,
       gauge("files_to_erase", "Files of the history on disk that may still have erased values."));
    io("is_purging", status.is_purging,
       gauge("is_purging", "1 while the log or a snapshot may still have erased values."));
    io("offsite_copies", list(status.offsite_copies, offsite_copies_max));
    io("offsite_age_ms", status.offsite_age_ms,
       gauge("offsite_age_seconds",
             "Age of the newest moment that an off-site copy has, for the copy that lags most; 0: none."));
}

}  // namespace kvbus::wire
