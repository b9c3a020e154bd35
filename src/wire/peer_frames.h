// What one node sends another: a header, then a Raft message or one of the node's own. One ZeroMQ frame each.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "base/ids.h"
#include "machine/command.h"
#include "raft/message.h"
#include "wire/founding.h"
#include "wire/history/copy.h"
#include "wire/members.h"
#include "wire/snapshot.h"
#include "wire/witness_report.h"

namespace kvbus::wire {

struct PeerHeader {
    ClusterId cluster;
    GroupId group;  // 0 today
    NodeId from;
    NodeId to;
    std::optional<LogIdentity> log{};  // none: from a release before 0.19
};

// Who I am; sent when a node starts, and again from time to time.
struct Greeting {
    std::string name;
    std::string client_url;
    std::string version;
    bool reply_wanted = false;
    std::string peer_url{};                       // for who does not know it from the membership
    machine::Level reads = machine::level_first;  // entries, images and frames up to this level
    std::uint64_t process = 0;                    // random; 0: of a release that names none
    std::string machine{};                        // as its people call it
    // Of a node with keys. A node that is behind lets in the nodes that a member it knows vouches for.
    std::uint64_t auth_revision = 0;
    std::vector<NamedKey> node_keys{};
    std::string plain_url{};  // for clients without a key

    std::string etcd_urls{};
    std::uint64_t state_bytes_max = 0;  // above which the sender needs history to be compacted; 0: no limit
    std::uint64_t memory_limit_bytes = 0;  // the sender's quota; 0: none

    std::uint64_t stamp_us = 0;     // the sender's clock; a reply repeats that of the request. 0: none
    std::vector<Alarm> alarms{};    // without their messages
    std::string token_key{};        // under kvbus-etcd: what the sending process seals tokens with
    std::string advertised_peer{};  // the PeerAddress of the sender's settings, until the log has it
    machine::Level held_level{};    // the cluster's level must not be raised above it; none: it may
    std::uint64_t leader_priority = 0;
    bool is_witness = false;
    // Of a member with a priority: the members that have not answered its greetings lately.
    std::vector<NodeId> unreached{};
    WitnessReport report{};  // of a witness
};

// The public keys of the members and the cluster, for raft::WitnessConfig::keys.
struct WitnessKeys {
    std::uint64_t auth_revision = 0;
    std::vector<NamedKey> nodes{};
    std::vector<std::string> cluster_keys{};
};
[[nodiscard]] Blob encode_witness_keys(const WitnessKeys& keys);
[[nodiscard]] Result<WitnessKeys> decode_witness_keys(std::string_view bytes);  // Errors: damaged.

// Writes that arrived at a node that does not lead.
struct ForwardedCommand {
    std::uint64_t id = 0;  // of this copy: the sender's own, never used again; comes back in the answer
    std::uint32_t timeout_ms = 0;  // what is left of it
    machine::Command command;      // views into the frame
    std::uint32_t connection =
        0;  // stands for the writer's connection, which gets a fair share at the leader
};

struct Forward {
    std::vector<ForwardedCommand> commands;
    Term term{};               // of the leader that it is for; none: from an older release, which repeats ids
    std::uint64_t origin = 0;  // the first id of the sending process, which names it
    std::uint64_t sent_us = 0;  // by the leader's clock, as far as the sender knows it; 0: not known
    // Of a frame without commands: a frame of this size follows, behind which the replies to heartbeats will
    // wait.
    std::uint64_t announced_bytes = 0;
};

struct ForwardedOutcome {
    std::uint64_t id = 0;
    machine::Outcome outcome;
    std::string message;  // when outcome.code is not ok
};
struct ForwardReply {
    std::vector<ForwardedOutcome> outcomes;
    // What was refused will never be taken up, however often the bus repeats the frame that it came in.
    bool refuses_for_good = false;
};

// Snapshots are pulled by who needs them, chunk by chunk, from the node that took them.
struct ChunkRequest {
    ChunkName chunk;
};
struct ChunkReply {
    ChunkName chunk;
    bool found = false;           // false: the holder does not keep that snapshot any more
    std::string_view manifest{};  // of the snapshot, encoded
    std::string_view bytes{};     // these two are views into the frame
    std::uint64_t hash = 0;       // hash_of() the chunk
};

// By the leader: what is your state at this index? And, once it knows, what that of most nodes is. All hashes
// are of one form, machine::Machine::replica_hash_form.
struct StateCheck {
    Index index;
    std::uint64_t form = 0;
    std::optional<std::uint64_t> agreed{};
    friend bool operator==(const StateCheck&, const StateCheck&) = default;
};
struct StateReport {
    Index index;
    std::uint64_t form = 0;
    std::uint64_t hash = 0;
    bool is_corrupt = false;  // the sender knows that its state differs, or differed, and serves nothing
    friend bool operator==(const StateReport&, const StateReport&) = default;
};

// A change of members that was asked for at a node that does not lead. The id comes back in the answer.
struct ForwardedChange {
    std::uint64_t id = 0;
    std::uint32_t timeout_ms = 0;  // what is left of it
    MemberChange change;
    CredentialId by{};
    MemberRules rules{};
};
struct ChangeReply {
    std::uint64_t id = 0;
    Code code = Code::ok;
    std::string message;  // when code is not ok
    Index index;          // it is done by what stands in the log up to here
};

// To somebody who was a member: you are none any more.
struct Dismissal {};

// The leader's cluster time, from which a successor continues.
struct ClockNotice {
    Term term;
    std::chrono::nanoseconds time{};
};

// To the leader, which alone knows how long a delegated lease has left. The id comes back in the reply.
struct LeaseTimeRequest {
    std::uint64_t id = 0;
    LeaseId lease;
};
struct LeaseTimeReply {
    std::uint64_t id = 0;
    std::chrono::milliseconds left{};
};

using PeerBody = std::variant<raft::Message, Greeting, Forward, ForwardReply, ChunkRequest, ChunkReply,
                              StateCheck, StateReport, ForwardedChange, ChangeReply, Dismissal, ClockNotice,
                              LeaseTimeRequest, LeaseTimeReply, HistoryRequest, HistoryPiece>;

struct PeerFrame {
    PeerHeader header;
    PeerBody body;
};

[[nodiscard]] std::string encode_peer_frame(const PeerHeader& header, const PeerBody& body);
// In a form that a peer with this Greeting::reads accepts.
[[nodiscard]] std::string encode_peer_frame_for(machine::Level reads, const PeerHeader& header,
                                                const PeerBody& body);

// Entries are copied into Blobs of their own; the commands of a Forward are views into `bytes`.
[[nodiscard]] Result<PeerFrame> decode_peer_frame(std::string_view bytes);

}  // namespace kvbus::wire
