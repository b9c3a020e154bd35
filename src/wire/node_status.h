// All that a node reports. New figures go here, since the size of EndpointStatus is part of the library's
// binary interface. Plain data.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/status.h>
#include <kvbus/types.h>

#include "base/queues/backlog_limit.h"
#include "machine/migration/step.h"
#include "machine/operation_counts.h"
#include "wire/offsite.h"
#include "wire/witness_report.h"

namespace kvbus::wire {

// The traffic with another member, since the node started.
struct LinkStatus {
    NodeId peer;
    std::uint64_t sent_bytes = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t send_failures = 0;  // Counts the frames that the connection did not accept.
    Latencies round_trips{};          // Greetings measure these.
    std::vector<Alarm> alarms{};      // The peer's last greeting has listed these.
};

struct RefusalCount {
    std::string reason;  // a label of base/queues/refusal.h
    std::uint64_t total = 0;
    std::uint64_t recent = 0;  // in the last five to ten seconds
};

// What one client asks of a member, or all clients of one key prefix. The bytes include large replies.
struct LoadShare {
    std::string name;
    std::uint64_t calls_per_second = 0;
    std::uint64_t bytes_per_second = 0;

    [[nodiscard]] std::uint64_t cost() const {
        return calls_per_second * request_overhead_cost + bytes_per_second;
    }
};
constexpr std::size_t load_shares_max = 16;

// Unlike the other alarms, this one only warns: the member that has it refuses no work.
constexpr std::string_view witness_alarm = "WITNESS";
// The failure of the check `witness` in /readyz.
constexpr std::string_view stood_in_reason = "the witness stands in for this member";

[[nodiscard]] inline std::vector<Alarm> without_warnings(std::vector<Alarm> alarms) {
    std::erase_if(alarms, [](const Alarm& alarm) { return alarm.type == witness_alarm; });
    return alarms;
}

struct NodeStatus : EndpointStatus {
    std::uint64_t peer_frames_dropped = 0;  // Counts only frames for connected peers.
    std::uint64_t archive_lag_ms = 0;       // The oldest unsynced archive entry has this age.
    std::string filesystem_warning{};       // why the data directory's filesystem is unsuitable
    // See wire/schema/status.h.
    std::uint64_t memory_budget_bytes = 0;
    std::uint64_t memory_pressure = 0;
    std::uint64_t saved_replies_bytes = 0;
    std::uint64_t fragmented_bytes = 0;
    std::uint64_t log_cache_bytes = 0;
    std::uint64_t watch_cache_bytes = 0;
    std::uint64_t snapshot_queue_bytes = 0;
    std::uint64_t network_buffer_bytes = 0;
    Latencies applies{};  // Measures the iterations that applied writes.
    std::vector<LinkStatus> links{};
    std::uint64_t migration_phase = 0;
    std::uint64_t migration_source = 0;
    std::uint64_t state_rebuilds = 0;
    std::uint64_t disk_history_enabled = 0;
    std::uint64_t disk_history_bytes = 0;
    std::uint64_t disk_history_first_revision = 0;
    std::uint64_t disk_history_reach_ms = 0;
    std::string export_warning{};    // Why a stop of kvbus-etcd would not export, or empty.
    std::uint64_t held_level = 0;    // The lowest hold-level of the members, or 0.
    std::uint64_t records_hash = 0;  // See Machine::records_hash(). It is 0 while unknown.
    CertificateStatus certificate{};
    // Counters for etcd's metrics.
    machine::OperationCounts operations{};
    std::uint64_t log_bytes_written = 0;
    std::uint64_t slow_applies = 0;
    std::uint64_t late_heartbeats = 0;
    std::uint64_t slow_read_indexes = 0;
    std::uint64_t failed_read_indexes = 0;
    std::vector<NodeId> witnesses{};
    std::uint64_t witness_stands_in = 0;
    std::uint64_t is_blank_witness = 0;
    std::uint64_t leader_priority = 0;
    std::uint64_t is_stood_in_for = 0;
    std::uint64_t witness_lacks_record = 0;
    // The voting witness has said this in its last greeting.
    std::string witness_version{};
    WitnessReport witness_report{};
    std::uint64_t slows_writes = 0;
    std::string slows_writes_for{};
    // Load figures, which include etcd's API in the node's process.
    std::uint64_t queued_calls = 0;
    std::uint64_t queue_wait_us = 0;
    std::uint64_t api_busy_permille = 0;
    std::vector<RefusalCount> refusals{};
    std::vector<LoadShare> load_by_client{}, load_by_prefix{};  // only for root
    std::uint64_t erasures = 0;
    std::uint64_t files_to_erase = 0;
    std::uint64_t is_purging = 0;
    std::vector<OffsiteCopy> offsite_copies{};
    std::uint64_t offsite_age_ms = 0;
    std::vector<Member> members{};  // Only the status page uses it. It is not sent.

    [[nodiscard]] bool is_witness(NodeId member) const { return std::ranges::count(witnesses, member) > 0; }
    [[nodiscard]] machine::MigrationPhase migration() const {
        return static_cast<machine::MigrationPhase>(migration_phase);
    }
};

}  // namespace kvbus::wire
