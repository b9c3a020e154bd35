// The client protocol (PROTOCOL.md): requests and replies as msgpack arrays, one or more back to back in a
// body. Decoding is bounded and takes views into the body; nothing is copied until someone keeps it. Their
// fields stand in schema/requests.h and schema/replies.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/inspect.h>
#include <kvbus/status.h>
#include <kvbus/types.h>

#include "machine/command.h"
#include "machine/machine.h"
#include "wire/database_pieces.h"
#include "wire/history/disk_history.h"
#include "wire/limits.h"
#include "wire/members.h"
#include "wire/node_status.h"
#include "wire/offsite.h"
#include "wire/snapshot.h"
#include "wire/timeline.h"

namespace kvbus::wire {

constexpr std::uint64_t protocol_version = 1;

// The numbers on the wire.
enum class RequestType : std::uint8_t {
    put = 1,
    remove = 2,
    range = 3,
    status = 4,
    members = 5,
    append = 6,
    increment = 7,
    txn = 8,
    lease_grant = 9,
    lease_revoke = 10,
    lease_keep_alive = 11,
    compact = 12,
    lease_status = 13,
    leases = 14,
    watch = 15,
    campaign = 16,
    snapshot = 17,
    snapshot_chunk = 18,
    member_change = 19,
    addressee = 20,
    auth_change = 21,
    auth = 22,
    login = 23,
    bearer = 24,
    connections = 25,
    settings = 26,
    usage = 27,
    use_token = 28,
    defragment = 29,
    lease_checkpoint = 30,
    hold_watches = 31,
    migrate = 32,
    timeline = 33,
    cancel = 34,
    disk_history = 35,
    erase_disk_history = 36,
    database = 37,
    erase = 38,
    log = 39,
    offsite = 40,
};
constexpr RequestType last_request_type = RequestType::offsite;
constexpr RequestType unknown_type{};  // in a reply to a request whose type could not be read

// Asks for a range as one step of a reply that is sent in pages. A node of release 0.23 ignores it.
struct RangePaging {
    std::uint64_t bytes_max = 0;  // of the records; 0: the node's limit
    bool is_cut = false;          // in key order, a longer answer is cut short instead of too_large
    bool continues = false;       // the count is not needed, and the hold may supply a compacted revision
    bool with_sizes = false;      // with keys_only: each value is its own size, in value_size_bytes
    bool only_holds = false;      // nothing is read, so no permission is needed
    bool ends_hold = false;       // with only_holds
    // Each request begins, narrows or renews this hold of its connection (machine/retention/held_ranges.h).
    std::uint64_t hold = 0;  // 0: none
    std::string hold_key{};
    std::string hold_range_end{};
    Revision hold_first{};  // none: the node's revision
    Revision hold_last{};   // none: all later ones
};
constexpr std::size_t value_size_bytes = sizeof(std::uint32_t);  // big-endian

struct RangeRequest {
    machine::RangeQuery query;
    bool serializable = false;  // answered at once from the node's own map
    bool with_ttl = false;      // the records of the reply are RecordWithTtl
    std::shared_ptr<const RangePaging> paging{};
};
struct RecordWithTtl : machine::Record {
    std::chrono::milliseconds ttl{};  // as in KeyValue
};
struct LeaseStatusRequest {  // linearizable, as LeasesRequest
    LeaseId lease;
    bool with_keys = false;
};
struct LeasesRequest {};

// The changes from one place in the history on, as far as they fit one reply. Held by the node until there is
// one, or the request's timeout: then the answer is a reply without events, from which the next request goes
// on. There is nothing else to a watch: its place is the client's, any node can serve the next request, and
// who does not ask is not sent anything.
struct WatchRequest {
    std::string_view key;
    std::string_view range_end;
    Revision from{};           // none: what comes after the answering node's revision, which answers at once
    std::uint64_t offset = 0;  // changes of `from` that were told already, whatever the range and the filters
    bool prev_kv = false;
    bool keys_only = false;  // values stay empty, those of previous records too
    bool no_put = false;
    bool no_delete = false;
    bool no_wait = false;         // answer at once with what there is
    std::uint64_t bytes_max = 0;  // of the events' keys and values in one reply; 0: the node's default
    bool resumes = false;  // a watch in progress, which may read compacted events that the node still holds
    bool may_be_held = false;  // beyond its timeout, while the connection has a hold
};

// Begins or renews the connection's *hold*, which lets any number of idle watches wait without asking again.
struct HoldWatchesRequest {
    bool restarts = false;  // end the present hold first
};
struct HoldWatchesReply {
    bool goes_on = false;  // false: the watches that were sent before this request are held no longer
};

// A snapshot of the answering node's own machine, for a backup: answered once there is one that is no older
// than the request, or, when an earlier answer named a log index, than that. When it is not there in time,
// the answer names the index and nothing else.
struct SnapshotRequest {
    Index at_least;
    machine::Level reads{};  // by the client; a newer snapshot gets a portable manifest
};
struct SnapshotChunkRequest {
    ChunkName chunk;
    machine::Level reads{};  // by the client; below level_compression it gets the plain chunk
};

struct StatusRequest {};
struct MembersRequest {
    bool subscribes = false;  // each change within two minutes brings a further reply, with the id 0
};

// Whom the requests after it in the message are for; it has no answer of its own. A node of another cluster
// refuses them. One that knows of a change of members after `members_as_of` tells who they are, unasked.
struct Addressee {
    ClusterId cluster;
    Index members_as_of{};  // a log index, as a members reply names it; none: it is not to tell
};

struct AuthRequest {
    bool with_cluster_secret = false;
    bool serializable = false;  // not with the secret
    std::string etcd_method{};  // asks only whether the caller may use this method (access_rules.h)
};

// Without a proof it asks how to make one.
struct LoginRequest {
    std::string name;
    std::string proof{};   // the result of Argon2id
    bool by_name = false;  // of a gateway, which needs no proof
};

// The requests after it in the message are those of the token's user; it has no answer of its own.
struct Bearer {
    std::string_view token;  // empty: they are those of the connection's key again
    // What a gateway says of its own client:
    std::string_view host{};
    bool is_anonymous = false;
    bool is_stream = false;          // the token was valid when the stream was opened
    std::uint32_t connection = 0;    // the gateway's number for it; each connection gets a fair share
    std::uint32_t port = 0;          // 0: a Unix socket
    std::string_view certificate{};  // the common name
    // Only in the node's own process, in place of a token:
    bool is_by_certificate = false;  // The certificate names the user, if there is one of that name.
    bool may_be_root = false;        // That user may have the role root.
};

// The client no longer waits for a write that it has sent on this connection. The node makes no further copy
// of that write, and does not answer it. A cancellation has no answer of its own.
struct CancelRequest {
    std::uint64_t request = 0;  // Request::id of the write
};

struct ConnectionsRequest {
    std::uint64_t to_close = 0;  // the id of one; the reply then lists none
};
struct SettingsRequest {};
struct DefragmentRequest {};  // answered with the status, once the node has returned its free memory
struct UsageRequest {
    std::string prefix;
    std::uint8_t separator = '/';
    std::string from{};
};

using RequestBody =
    std::variant<machine::Command, RangeRequest, StatusRequest, MembersRequest, LeaseStatusRequest,
                 LeasesRequest, WatchRequest, SnapshotRequest, SnapshotChunkRequest, MemberChange, Addressee,
                 AuthRequest, LoginRequest, Bearer, ConnectionsRequest, SettingsRequest, UsageRequest,
                 DefragmentRequest, HoldWatchesRequest, TimelineRequest, CancelRequest, DiskHistoryRequest,
                 EraseDiskHistoryRequest, DatabaseRequest, LogRequest, OffsiteReport>;

struct Request {
    std::uint64_t id = 0;          // chosen by the client, echoed in the reply
    std::uint32_t timeout_ms = 0;  // how long the node may hold it; 0: the node's default
    RequestBody body;
};

// Bytes that are not a valid request. With an id there is someone to tell.
struct BadRequest {
    std::optional<std::uint64_t> id;
    std::optional<RequestType> type;
    Error error;
};

[[nodiscard]] std::string_view name_of(RequestType type);  // "lease_grant"
[[nodiscard]] RequestType type_of(const RequestBody& body);
[[nodiscard]] inline RequestType type_of(const Request& request) {
    return type_of(request.body);
}

// The error that every node would answer with, whatever its state. A command's session is not looked at.
[[nodiscard]] Result<void> check(const RequestBody& body);

// No less than the command takes in a request, in a log entry, or in a frame that forwards it.
[[nodiscard]] std::size_t command_bytes_max(const machine::Command& command);

void append_request(std::string& out, const Request& request);

// Ties the attempts of one write together (machine::Command).
struct WriteSession {
    ClientId client;
    Sequence sequence;
    Sequence first_unanswered;
};

// A request that is encoded once and may be sent many times, each time behind another head.
class EncodedRequest {
  public:
    void assign(const RequestBody& body);  // reuses the buffer; a command's session is left out
    void clear();                          // gives back a large buffer, keeps a small one

    [[nodiscard]] RequestType type() const { return type_; }
    [[nodiscard]] bool is_write() const { return is_write_; }
    [[nodiscard]] std::size_t bytes() const { return fields_.size(); }

    // The session counts for writes only.
    void append_to(std::string& out, std::uint64_t id, std::uint32_t timeout_ms,
                   const WriteSession& session) const;

  private:
    std::string fields_;
    std::size_t field_count_ = 0;
    RequestType type_ = unknown_type;
    bool is_write_ = false;
};

// Reads the requests of one body. After bytes that are not msgpack, or not an array, nothing more can be
// read.
class RequestReader {
  public:
    // `bytes_max`: the node's max-request-bytes (limits::usual_request_bytes).
    explicit RequestReader(std::string_view body, std::size_t bytes_max = limits::request_bytes_max,
                           std::size_t txn_parts_max = limits::txn_parts_max)
        : rest_(body), bytes_max_(bytes_max), txn_parts_max_(txn_parts_max) {}

    [[nodiscard]] bool done() const { return rest_.empty(); }
    [[nodiscard]] std::size_t bytes_left() const { return rest_.size(); }
    [[nodiscard]] std::variant<Request, BadRequest> next();

  private:
    std::string_view rest_;
    std::size_t bytes_max_;
    std::size_t txn_parts_max_;
};

// --- replies -----------------------------------------------------------------------------------------------

struct ReplyHead {
    std::uint64_t id = 0;
    RequestType type = RequestType::put;
    Header header;
};

// `first_revision` belongs to compacted.
void append_error_reply(std::string& out, const ReplyHead& head, Code code, std::string_view message,
                        Revision first_revision = {});
// For outcomes with Code::ok; refusals are error replies. An outcome that is none of the head's type becomes
// one too: a client gave one sequence to two writes.
void append_write_reply(std::string& out, const ReplyHead& head, const machine::Outcome& outcome);
// For results with Code::ok.
void append_range_reply(std::string& out, const ReplyHead& head, const machine::RangeResult& result,
                        bool keys_only);
void append_range_reply_with_ttl(std::string& out, const ReplyHead& head, const machine::RangeResult& result,
                                 const std::vector<RecordWithTtl>& records);
// The same in parts: all that precedes the result's records, and then those, in order.
void begin_range_reply(std::string& out, const ReplyHead& head, const machine::RangeResult& result);
void append_records(std::string& out, std::span<const machine::Record> records);
void append_records(std::string& out, std::span<const RecordWithTtl> records);
void append_lease_status_reply(std::string& out, const ReplyHead& head, const machine::LeaseStatus& status);
void append_leases_reply(std::string& out, const ReplyHead& head, std::span<const LeaseId> leases);
void append_status_reply(std::string& out, const ReplyHead& head, const NodeStatus& status);
// Also to a change of members.
void append_members_reply(std::string& out, const ReplyHead& head, const std::vector<Member>& members,
                          Index as_of = {}, const std::vector<std::string>& cluster_keys = {},
                          std::size_t request_bytes_max = limits::usual_request_bytes,
                          const std::vector<Member>& witnesses = {});
void append_auth_reply(std::string& out, const ReplyHead& head, const AuthResult& result);
struct LoginReply;
void append_login_reply(std::string& out, const ReplyHead& head, const LoginReply& reply);
void append_connections_reply(std::string& out, const ReplyHead& head, const ConnectionList& list);
void append_settings_reply(std::string& out, const ReplyHead& head, const SettingList& list);
void append_timeline_reply(std::string& out, const ReplyHead& head, const Timeline& timeline);
void append_disk_history_reply(std::string& out, const ReplyHead& head, const DiskHistoryReply& reply);
void append_database_reply(std::string& out, const ReplyHead& head, const DatabasePiece& piece);
void append_log_reply(std::string& out, const ReplyHead& head, const LogPiece& piece);
void append_usage_reply(std::string& out, const ReplyHead& head, const UsagePart& part);
void append_hold_watches_reply(std::string& out, const ReplyHead& head, const HoldWatchesReply& reply);

// Without a manifest: there is no snapshot yet.
void append_snapshot_reply(std::string& out, const ReplyHead& head, Index at_least,
                           std::string_view manifest);
struct ChunkReply;
void append_snapshot_chunk_reply(std::string& out, const ReplyHead& head, const ChunkReply& chunk);

// A reply to a watch, built event by event while the history is gone through.
class WatchReplyBuilder {
  public:
    void add(const machine::Event& event, const WatchRequest& request);
    void add(const WatchReplyBuilder& encoded) {
        bytes_ += encoded.bytes_;
        count_ += encoded.count_;
    }
    void reserve(std::size_t bytes) { bytes_.reserve(bytes); }
    void clear() {
        bytes_.clear();
        count_ = 0;
    }
    [[nodiscard]] std::size_t events() const { return count_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
    void append_to(std::string& out, const ReplyHead& head, Revision next, std::uint64_t next_offset) const;

  private:
    std::string bytes_;  // of the events
    std::size_t count_ = 0;
};

// No less than an answer takes in a reply, and in a frame between nodes: the caller refuses what is over
// reply_bytes_max.
[[nodiscard]] std::size_t answer_bytes_max(const machine::Answer& answer);

struct MembersReply {
    std::vector<Member> members;
    Index as_of;  // the members are at least those of this log index; none: of an older release
    std::vector<std::string> cluster_keys{};                        // public, for a client with a key
    std::uint64_t request_bytes_max = limits::usual_request_bytes;  // the answering node's max-request-bytes
    std::vector<Member> witnesses{};  // They serve no client, so `members` lacks them.
};

struct LoginReply {
    std::string token;              // empty when the request had no proof
    PasswordHash recipe{};          // without its verifier
    std::uint32_t bcrypt_cost = 0;  // for gateways: the proof is bcrypt's hash, with this cost and that salt
};

struct LeaseStatusReply {
    LeaseId lease;
    std::chrono::milliseconds granted{};
    std::chrono::milliseconds left{};
    std::vector<std::string> keys;
};

struct SnapshotReply {
    Index at_least;
    std::string manifest;  // encoded; empty: it is not there yet
};

struct SnapshotChunkReply {
    bool found = false;  // false: the node does not keep that snapshot any more
    std::string bytes;
    std::uint64_t hash = 0;  // hash_of() the chunk
};

// All that was asked for and came before (next, next_offset) has been told, here or in the replies before.
struct WatchReply {
    Revision next;
    std::uint64_t next_offset = 0;  // > 0: some changes of revision `next` were told, the others are to come
    std::vector<WatchEvent> events;
};

struct Reply {
    ReplyHead head;
    std::variant<Error, machine::Outcome, machine::RangeAnswer, NodeStatus, MembersReply, LeaseStatusReply,
                 std::vector<LeaseId>, WatchReply, SnapshotReply, SnapshotChunkReply, AuthResult, LoginReply,
                 ConnectionList, SettingList, UsagePart, HoldWatchesReply, Timeline, DiskHistoryReply,
                 DatabasePiece, LogPiece>
        body;
};

class ReplyReader {
  public:
    explicit ReplyReader(std::string_view body) : rest_(body) {}

    [[nodiscard]] bool done() const { return rest_.empty(); }
    [[nodiscard]] Result<Reply> next();  // malformed: nothing more can be read

  private:
    std::string_view rest_;
};

}  // namespace kvbus::wire
