// The figures of a node's status, in the order of the wire (PROTOCOL.md, 4). A new one goes to the end; kvctl
// prints it under its name.
#pragma once

#include <kvbus/status.h>

#include "wire/rules.h"

namespace kvbus::wire {

void fields(auto& io, Of<Alarm> auto& alarm) {
    io("type", text(alarm.type), name_size);
    io("age_ms", alarm.age);
    message_field(io, alarm.message);
}

void fields(auto& io, Of<EndpointStatus> auto& status) {
    io.optional();
    io("name", text(status.name));
    io("version", text(status.version));
    io("role", text(status.role));
    io("commit", status.commit);
    io("applied", status.applied);
    io("last", status.last);
    io("durable", status.durable);
    io("state_hash", status.state_hash);
    io("keys", status.keys);
    io("bytes", status.bytes);
    io("sessions", status.sessions);
    io("disk_bytes", status.disk_bytes);
    io("disk_free_bytes", status.disk_free_bytes);
    io("cpu_us", status.cpu_us);
    io("rss_peak_bytes", status.rss_peak_bytes);
    io("uptime_ms", status.uptime_ms);
    io("writes_applied", status.writes_applied);
    io("reads_served", status.reads_served);
    io("bad_client_frames", status.bad_client_frames);
    io("bad_peer_frames", status.bad_peer_frames);
    io("elections", status.elections);
    io("disk_syncs", status.disk_syncs);
    io("log_entries", status.log_entries);
    io("loop_turns", status.loop_turns);
    io("client_frames_in", status.client_frames_in);
    io("client_frames_out", status.client_frames_out);
    io("peer_frames_in", status.peer_frames_in);
    io("peer_frames_out", status.peer_frames_out);
    io("bad_client_connections", status.bad_client_connections);
    io("bad_peer_connections", status.bad_peer_connections);
    io("frames_dropped", status.frames_dropped);
    io("wake_ups", status.wake_ups);
    io("loop_busy_permille", status.loop_busy_permille);
    io("history_bytes", status.history_bytes);
    io("compacted", status.compacted);
    io("leases", status.leases);
    io("watches", status.watches);
    io("campaigns", status.campaigns);
    io("log_start", status.log_start);
    io("snapshot_index", status.snapshot_index);
    io("snapshot_bytes", status.snapshot_bytes);
    io("snapshots_installed", status.snapshots_installed);
    io("memory_bytes", status.memory_bytes);
    io("memory_limit_bytes", status.memory_limit_bytes);
    io("alarms", list(status.alarms, limits::alarms_max));
    io("level", status.level);
    io("reads_level", status.reads_level);
    io("is_learner", status.is_learner);
    io("has_keys", status.has_keys);
    io("is_open_to_network", status.is_open_to_network);
    io("refused_connections", status.refused_connections);
    io("refused_requests", status.refused_requests);
    io("plain_connections", status.plain_connections);
    io("plain_idle_ms", status.plain_idle_ms);
    io("plain_client", text(status.plain_client));
}

}  // namespace kvbus::wire
