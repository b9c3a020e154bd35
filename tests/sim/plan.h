// What one simulation is made of: the cluster, the weather, the load and the list of faults, all drawn from
// one seed. As text it can be kept, edited and played again, and made smaller line by line. Plain data.
//
// Swarm testing: each kind of fault is left out of half of all plans, and intensities are drawn anew, because
// no single mix finds everything (Groce et al., "Swarm Testing", ISSTA 2012).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "base/random.h"
#include "base/time.h"
#include "machine/machine.h"
#include "sim/act.h"

namespace kvbus::sim {

enum class FaultKind : std::uint8_t {
    crash,         // of one node; likelier one with writes under way
    crash_all,     // a power cut
    crash_lead,    // of the leader
    pause,         // a process is stopped, and goes on later
    isolate,       // one node is cut off, in one or both directions
    split,         // into two groups
    bridge,        // two groups that overlap in one node
    clog,          // of one directed link: what is sent arrives when it is over
    slow_disk,     // syncs of one node take up to a second
    sync_error,    // of one node: its process ends
    full_disk,     // of one node
    rot,           // a bit flips in what is stored: it must be noticed, and its node stays away
    drop_client,   // the connections of one client break
    strand,        // the leader is cut off with fewer than half of the others; maybe stopped while they elect
    comeback,      // the leader is stopped, and who is elected meanwhile dies when it goes on
    leave_behind,  // a node is away until the leader's log begins after what it has
    crash_holder,  // of a snapshot, in the midst of the next transfer
    crash_receiver,   // of one
    change_members,   // somebody joins, is removed, replaced or promoted, or is to lead
    lose_member,      // a disk is lost for good; another node joins in its place
    stall_client,     // what a client and one node, or all, say to each other waits
    fill_up,          // disks of some nodes have little room, or none, and get it back
    pause_all,        // every process is stopped, as when the host of all virtual machines stalls
    second_founding,  // a majority of the founders runs with empty disks for a while
    old_copies,    // nodes start from old copies of their disks, and are a majority with one that has lagged
    flip_memory,   // a bit flips in a value in one node's memory
    cut_all,       // no node hears another
    wipe_witness,  // a witness starts again with an empty disk
    stop,          // a process stops cleanly
};
inline constexpr std::size_t fault_kinds = 29;
[[nodiscard]] std::string_view name_of(FaultKind kind);

struct Fault {
    Duration at{};
    FaultKind kind = FaultKind::crash;
    Duration lasts{};
    std::uint64_t dice = 0;  // decides whom it meets, given the state of the cluster then
    friend bool operator==(const Fault&, const Fault&) = default;
};

// Numbers are plain so that a plan can be written down; durations are in microseconds, chances in millionths.
struct Plan {
    std::uint64_t seed = 1;        // of everything that is decided on the way
    std::uint64_t nodes = 3;       // the founders
    std::uint64_t spares = 0;      // that may join later, each once
    std::uint64_t witness = 0;     // 1: the last of three or more founders, and even spares; 2: odd spares
    std::uint64_t priorities = 0;  // whether the nodes have different leader priorities
    std::uint64_t duration_us = 30'000'000;  // of faults and load; then comes the proof of liveness
    std::uint64_t upgrade_us = 0;  // founders that start before then run the release before, until they die

    std::uint64_t heartbeat_us = 50'000;
    std::uint64_t election_us = 500'000;        // the least timeout; the greatest is twice that
    std::uint64_t stall_us = 0;                 // raft/silence.h; 0: off, as in the release before
    std::uint64_t leader_timeout_us = 0;        // the same
    std::uint64_t pacing_us = 0;                // raft/pacing.h; 0: off
    std::uint64_t foundings = 0;                // whether nodes record and compare them (founding_guard.h)
    std::uint64_t campaigns_after_restart = 0;  // raft::Config
    std::uint64_t log_window_bytes = 4096;
    std::uint64_t append_bytes_max = 4096;
    std::uint64_t follower_window_bytes = 65'536;
    std::uint64_t in_flight_requests_max = 1000;
    std::uint64_t write_window_bytes_min = 256 << 10;
    std::uint64_t uncommitted_bytes_max = 64 << 20;
    std::uint64_t session_idle_us = 600'000'000;  // more than the longest retry by far
    std::uint64_t request_timeout_us = 2'000'000;
    std::uint64_t turn_us_max = 100;        // how long inputs gather before a turn
    std::uint64_t slow_turn_every = 0;      // such turns say that they took 4 ms (long_work.h)
    std::uint64_t clock_drift_ppm_max = 0;  // of each node, either way
    std::uint64_t deaths_heard = 1;         // whether the others learn at once that a process died

    std::uint64_t delay_us = 300;   // of a message; an exponential one with this mean comes on top
    std::uint64_t distance_us = 0;  // that each message between nodes takes on top, even after the faults
    std::uint64_t bandwidth = 0;    // bytes a second that each node can send to all others; 0: no limit
    std::uint64_t loss = 0;
    std::uint64_t duplicates = 0;
    std::uint64_t replays = 0;  // duplicates up to three seconds late
    std::uint64_t garbage = 0;  // messages that are followed by a torn copy, or by what is no message at all
    std::uint64_t reorder = 0;  // whether messages on one link overtake each other

    std::uint64_t sync_us_min = 200;
    std::uint64_t sync_us_max = 2'000;

    std::uint64_t snapshot_log_bytes = 0;  // in the log since the last one; 0: none are taken
    std::uint64_t snapshot_log_percent = 50;
    std::uint64_t log_kept_bytes = 0;
    std::uint64_t snapshot_chunk_bytes = 1 << 20;
    std::uint64_t snapshot_parts_per_turn = 256;
    std::uint64_t keys_per_part = 2048;   // of large removals and reads
    std::uint64_t bulk_us = 0;            // that the bulk lane takes longer: the mean
    std::uint64_t load_us_max = 200'000;  // to make a machine of a snapshot; at least a fifth of it

    std::uint64_t clients = 3;      // with the retries of the client library
    std::uint64_t raw_clients = 0;  // that send once, without a session
    std::uint64_t calls = 2;        // of each client at once
    std::uint64_t think_us = 20'000;
    std::uint64_t call_timeout_us = 3'000'000;
    std::uint64_t keys = 5;
    std::uint64_t value_bytes_max = 64;
    std::uint64_t writes = 500'000;   // the share of writes
    std::uint64_t removes = 100'000;  // of the writes
    std::uint64_t ranges = 100'000;   // of removes and reads, those of more than one key
    std::uint64_t serializable = 0;   // of the reads

    // What calls are made, each in proportion to the others. Plain ones are as above: puts, removes and reads
    // of keys that nothing else touches.
    std::uint64_t plain = 1;
    std::uint64_t increments = 0;    // of keys that only get increments
    std::uint64_t appends = 0;       // of keys that only get appends, and are removed now and then
    std::uint64_t edits = 0;         // all kinds of writes and reads, of keys of all kinds
    std::uint64_t transactions = 0;  // of those keys
    std::uint64_t leases = 0;        // granted, kept alive, revoked, looked at
    std::uint64_t compactions = 0;

    std::uint64_t watchers = 0;
    std::uint64_t candidates = 0;  // for locks; there must be clients that ask for them
    std::uint64_t claimants = 0;   // the same, but they repeat their calls elsewhere (claimant.h)
    std::uint64_t users = 0;       // clients with keys (sim/users.h); with any, the nodes have keys too

    std::uint64_t lease_ttl_us_min = 2'000'000;  // machine::Limits
    std::uint64_t ttl_us_max = 10'000'000;       // of leases and keys
    std::uint64_t grown_value_bytes_max = 40;    // by appends
    std::uint64_t sessions_max = 100'000;
    std::uint64_t unanswered_max = 16'384;
    std::uint64_t history_bytes_max = 1 << 30;
    std::uint64_t history_revisions_max = 0;
    std::uint64_t history_age_us_max = 0;
    std::uint64_t history_age_us_min = 0;
    // 1: no snapshot fits beside the state. 2: each process is under changing memory pressure. With either,
    // values are defragmented at once, and a slow disk fills the snapshot queue.
    std::uint64_t scarce_memory = 0;

    std::uint64_t flood = 0;  // whether a member must catch up in a flood at the end (promises/promises.h)

    // 0: the checker lets a broken rule pass, and stops at the damage that follows (scenario/checker.h).
    std::uint64_t precautions = 1;

    std::vector<Fault> faults;
    std::vector<Act> acts;  // in the order of their times, none after duration_us

    friend bool operator==(const Plan&, const Plan&) = default;
};

// Members change at random, or by acts: who asks for it may ask for what needs everybody.
[[nodiscard]] bool changes_members(const Plan& plan);

[[nodiscard]] Plan draw_plan(std::uint64_t seed);
// Members change where there are spare nodes, and only there, at random or because some are lost: adds such
// faults, or takes them out.
void fit_changes_to_spares(Plan& plan);

// Whether nodes compact by themselves.
[[nodiscard]] bool has_bounded_history(const Plan& plan);
[[nodiscard]] machine::Limits machine_limits(const Plan& plan);
[[nodiscard]] std::uint64_t vote_lag_bytes_max(const Plan& plan);  // of node::Config

// One "name value" a line, one "fault AT_US KIND LASTS_US DICE" for each fault, and one "act AT_US VERB …"
// for each act.
[[nodiscard]] std::string to_text(const Plan& plan);
// Errors: malformed, with the number of the line.
[[nodiscard]] Result<Plan> parse_plan(std::string_view text);
// Takes one line of such a text into the plan. Returns what is wrong with the line, or nothing.
[[nodiscard]] std::string read_plan_line(std::string_view line, Plan& plan);
inline constexpr std::uint64_t time_us_max = 1'000'000'000'000;

// Changes one field by its name in the text. False: there is none of that name.
[[nodiscard]] bool set_field(Plan& plan, std::string_view name, std::uint64_t value);

// What no cluster or load can be made of, in words; nothing of a good plan.
[[nodiscard]] std::string contradiction_in(const Plan& plan);
[[nodiscard]] std::string contradiction_in(const Plan& plan, const Act& act);

// What random numbers are for: a stream of its own for each, so that a change in one does not shift the
// others.
enum class Use : std::uint8_t {
    plan,
    network,
    garbage,
    disk,
    process,
    session,
    client,
    options,
    liveness,
    commands,
    thinking,
    watcher,
    candidate,
    users,
    claimant
};
[[nodiscard]] Random stream(std::uint64_t seed, Use use, std::uint64_t which = 0);

}  // namespace kvbus::sim
