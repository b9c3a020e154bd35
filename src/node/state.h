// The parts of a Node, for Node's own files: node.cc (the turn), frames.cc (which part gets which request or
// message), callers.cc (who sent it) and status.cc. No part sees this struct. Each owns its data, and uses
// only parts above it.
#pragma once

#include <string_view>

#include "node/auth/logged_restrictions.h"
#include "node/clients/clients.h"
#include "node/disk/governor.h"
#include "node/disk/purge.h"
#include "node/health/clean_stop.h"
#include "node/health/monitor.h"
#include "node/health/resignation.h"
#include "node/history/disk_history.h"
#include "node/history/revision_times.h"
#include "node/long_work.h"
#include "node/membership/bootstrap.h"
#include "node/membership/lost_entries.h"
#include "node/membership/member_changes.h"
#include "node/membership/newcomer.h"
#include "node/memory/governor.h"
#include "node/node.h"
#include "node/offsite/copies.h"
#include "node/offsite/log_reader.h"
#include "node/preferred_leader.h"
#include "node/promises.h"
#include "node/refusal_log.h"
#include "node/replication/followers.h"
#include "node/witnesses.h"
#include "node/writes/writes.h"
#include "wire/access_rules.h"

namespace kvbus::node {

struct Node::State {
    State(Config settings, Boot boot, Ports outside, Instant now);

    // callers.cc
    struct Caller {
        Result<CredentialId> by;
        bool is_anonymous = false;
        Blob gateways_client{};
        Blob certificate{};
        std::uint32_t connection = 0;
        std::uint32_t port = 0;
    };

    void note_arrival(Instant now, const Route& route);
    [[nodiscard]] Result<CredentialId> credential_of(const Route& route, const wire::Bearer& bearer);
    [[nodiscard]] CredentialId user_of_certificate(const wire::Bearer& bearer) const;
    [[nodiscard]] Caller caller_of(const Route& route, const wire::Bearer& bearer);
    [[nodiscard]] Result<void> check_rule(const Requester& requester, const wire::AccessRule& rule) const;
    [[nodiscard]] bool may_see_hash(Requester requester) const;
    [[nodiscard]] Result<void> check_joiner(const wire::Request& request) const;
    [[nodiscard]] Result<void> check_at_intake(const Requester& requester,
                                               const wire::Request& request) const;
    [[nodiscard]] Result<void> sign(const Requester& requester, machine::Command& command);
    [[nodiscard]] std::string_view flaw_of_key(NodeId from, std::string_view key) const;

    // frames.cc
    void take(Instant now, Requester&& requester, wire::Request& request, std::string_view encoded);
    void serve(Instant now, Requester&& requester, Instant deadline, wire::Request& request);
    void refuse(Instant now, const Requester& requester, const Error& why);  // a bad request
    [[nodiscard]] std::string_view check_founding(Instant now, const wire::PeerFrame& frame);
    void deliver(Instant now, NodeId from, wire::PeerBody& body);

    // node.cc
    void turn(Instant now);
    [[nodiscard]] bool may_submit_writes() const { return !replica.leads() || founding.allows_proposals(); }
    void send_replies();
    [[nodiscard]] Instant next_long_work() const;
    void carry_out_ready(Instant now);
    void keep_promises(Instant now, raft::WriteId through);
    void note_revision(Instant now);
    void apply(Instant now, const raft::Entry& entry);
    void on_role(Instant now, const raft::Role& role);
    void manage_memory(Instant now);
    void manage_disk(Instant now);
    void publish_memory_limits(Instant now);
    void drop_state(Instant now);
    void on_installed(Instant now);
    void on_standing_changed(Instant now);
    void expire(Instant now);
    void update_reply_header();

    // status.cc
    [[nodiscard]] wire::NodeStatus status(Instant now) const;
    [[nodiscard]] std::vector<PeerStatus> peers_status(Instant now, const raft::Status& raft) const;
    [[nodiscard]] bool is_serving() const;
    [[nodiscard]] bool knows_all_keys() const { return is_serving() && gate.has_adopted_keys(); }

    Config config;
    const Ports ports;
    wire::NodeStatus counters;  // only the figures that are counted; status() adds the others to a copy
    Traffic traffic;
    RevisionTimes revision_times;
    Replica replica;
    Promises promises;
    FoundingGuard founding{config, replica};
    Peers peers{config, founding, ports.transport, counters};
    Answers answers{ports.replies, config.in_flight_requests_max, config.in_flight_bytes_max};

    Gate gate{config, replica};
    LoggedRestrictions restrictions{replica};
    Audit audit{config, replica, counters};
    Clients clients{config, ports.replies, traffic, gate, audit, answers};
    Logins logins{config, replica, gate, answers, audit};
    Alarms alarms{config.name, {config.disk_free_bytes_min, config.memory_limit_bytes}};
    Membership membership{config, replica, gate, logins, alarms, peers, ports, answers};
    PreferredLeader preferred_leader{config, replica, membership.members()};
    Followers followers{config, replica, membership.members()};
    MemberChanges member_changes{config,    replica, membership, preferred_leader,
                                 followers, peers,   answers,    audit};
    Newcomer newcomer;
    LostEntries lost_entries{replica.core, newcomer};
    Bootstrap bootstrap;

    DiskGovernor disk_governor{config, replica, ports.disk};
    FullDisk full_disk{config, replica, ports.disk, disk_governor, membership.members(), alarms};
    Resignation resignation{config, replica, membership.members()};
    CleanStop clean_stop{config, replica, membership.members()};
    HealthMonitor health;
    Witnesses witnesses{config, replica, membership.members(), health, gate, alarms};

    ClusterClock clock;
    DelegatedLeases delegated_leases{replica.machine, clock};
    LeaseTimes lease_times{config, replica, delegated_leases, peers, answers};

    Snapshots snapshots;
    Purge purge;
    LogReader log_reader;
    OffsiteCopies offsite_copies;
    Reads reads{config,     replica, alarms,      restrictions, snapshots,
                log_reader, logins,  lease_times, answers,      counters};
    MemoryGovernor memory{config, replica, ports, alarms, reads, answers};
    Writes writes{config,
                  replica,
                  membership.members(),
                  alarms,
                  full_disk,
                  reads,
                  gate,
                  audit,
                  peers,
                  answers,
                  clock,
                  delegated_leases,
                  followers.pace(),
                  clients.overload()};

    DiskHistory disk_history{config,
                             replica,
                             restrictions,
                             membership.members(),
                             peers,
                             answers,
                             [this] { return status(last_turn); }};

    RefusalLog client_refusals{"member " + config.name + " refuses a client's request"};
    RefusalLog peer_refusals{"member " + config.name + " drops a frame at its peer port"};
    LongWork long_work;
    std::vector<raft::Envelope> spare_envelopes;  // Memory for the core's next outgoing messages.
    // Durable, but not told to the core while the snapshot queue is long.
    std::optional<raft::WriteId> withheld;
    Instant next_expiry = never;
    Instant started;
    Instant last_turn = started;
    std::uint64_t writes_timed = 0;        // counters.writes_applied at the end of the last turn
    Instant last_plain_request = started;  // at the port without keys of a node with keys
};

}  // namespace kvbus::node
