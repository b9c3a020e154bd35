// Each frame between nodes: its kind and its fields (PROTOCOL.md, 11).
#pragma once

#include "wire/auth.h"
#include "wire/peer_frames.h"
#include "wire/schema/records.h"
#include "wire/schema/replies.h"
#include "wire/schema/status.h"

namespace kvbus::wire {

void head_fields(auto& io, Of<PeerHeader> auto& header, auto& version, auto& kind) {
    io("version", version);
    io("cluster", header.cluster);
    io("group", header.group);
    io("from", header.from);
    io("to", header.to);
    io("kind", kind);
}

// The log's fields follow those of every kind, and are found by their position. So no kind can get another
// field here: it must follow them, as a greeting's held_level does (peer_frames.cc).
void fields(auto& io, Of<LogIdentity> auto& log) {
    io("founding_id", log.founding.id);
    io("founding_index", log.founding.index);
    io("commit", log.commit);
    io.optional();
    io("epoch_id", log.newest.id);
    io("epoch_index", log.newest.index);
    io("is_current", log.is_current);
    const bool ends_with_no_op = log.before_no_ops.index > Index{};
    const bool has_later_fields = log.newest_committed.id != 0 || ends_with_no_op;
    if (!io.rare(log.commit_term > Term{} || log.contradicted_at > Index{} || has_later_fields)) return;
    io("commit_term", log.commit_term);
    if (!io.rare(log.contradicted_at > Index{} || has_later_fields)) return;
    io("contradicted_at", log.contradicted_at);
    if (!io.rare(has_later_fields)) return;
    io("committed_epoch_id", log.newest_committed.id);
    io("committed_epoch_index", log.newest_committed.index);
    if (!io.rare(ends_with_no_op)) return;
    io("before_no_ops_term", log.before_no_ops.term);
    io("before_no_ops_index", log.before_no_ops.index);
}

// Releases 0.21, 0.24 and 0.25 have put fields before the LogIdentity, which frames of earlier releases lack.
template <class Io>
bool is_at_log_identity(const Io& io) {
    if constexpr (requires { io.is_at_array(); }) {
        return io.is_at_array();
    } else {
        return false;
    }
}

// --- Raft --------------------------------------------------------------------------------------------------

template <>
inline constexpr Kind kind_of<raft::Message>{};
void fields(auto& io, Of<raft::Message> auto& message) {
    io("term", message.term);
    chosen_fields(io, message.body);
}

template <>
inline constexpr Kind kind_of<raft::VoteRequest>{1, "vote_request"};
void fields(auto& io, Of<raft::VoteRequest> auto& request) {
    io("pre", request.pre);
    io("last_term", request.last.term);
    io("last_index", request.last.index);
    io.optional();
    io("handed_over", request.handed_over);
}

template <>
inline constexpr Kind kind_of<raft::VoteReply>{2, "vote_reply"};
void fields(auto& io, Of<raft::VoteReply> auto& reply) {
    io("pre", reply.pre);
    io("granted", reply.granted);
}

void fields(auto& io, Of<raft::Entry> auto& entry) {
    io("term", entry.id.term);
    io("type", entry.type, UpTo<raft::EntryType::membership>{"be 0 empty, 1 commands or 2 members"});
    io("data", entry.data);
    io.require(entry.type != raft::EntryType::membership || checked_membership(entry.data.view()),
               "data: no membership");
}

template <>
inline constexpr Kind kind_of<raft::Append>{3, "append"};
void fields(auto& io, Of<raft::Append> auto& append) {
    io("previous_term", append.previous.term);
    io("previous_index", append.previous.index);
    io("commit", append.commit);
    io("entries", list(append.entries, limits::append_entries_max));
    for (std::size_t i = 0; i < append.entries.size(); ++i)
        derive(append.entries[i].id.index, append.previous.index + (i + 1));
}

template <>
inline constexpr Kind kind_of<raft::AppendReply>{4, "append_reply"};
void fields(auto& io, Of<raft::AppendReply> auto& reply) {
    io("accepted", reply.accepted);
    io("match", reply.match);
    io("hint_term", reply.hint.term);
    io("hint_index", reply.hint.index);
}

template <>
inline constexpr Kind kind_of<raft::Heartbeat>{5, "heartbeat"};
void fields(auto& io, Of<raft::Heartbeat> auto& heartbeat) {
    io("commit", heartbeat.commit);
    io("round", heartbeat.round);
}

template <>
inline constexpr Kind kind_of<raft::HeartbeatReply>{6, "heartbeat_reply"};
void fields(auto& io, Of<raft::HeartbeatReply> auto& reply) {
    io("round", reply.round);
    io("last", reply.last);
    io.optional();
    io("room", reply.room);
    derive(reply.room, std::min(reply.room, raft::Room::none));  // A later release's numbers mean no space.
}

template <>
inline constexpr Kind kind_of<raft::ReadRequest>{7, "read_request"};
void fields(auto& io, Of<raft::ReadRequest> auto& request) {
    io("id", request.id);
}

template <>
inline constexpr Kind kind_of<raft::ReadReply>{8, "read_reply"};
void fields(auto& io, Of<raft::ReadReply> auto& reply) {
    io("id", reply.id);
    io("index", reply.index);
}

template <>
inline constexpr Kind kind_of<raft::InstallSnapshot>{12, "install_snapshot"};
void fields(auto& io, Of<raft::InstallSnapshot> auto& install) {
    fields(io, install.snapshot);
    membership_field(io, install.snapshot.membership);
}

template <>
inline constexpr Kind kind_of<raft::TimeoutNow>{18, "timeout_now"};
void fields(auto& /*io*/, Of<raft::TimeoutNow> auto& /*message*/) {}

template <>
inline constexpr Kind kind_of<raft::WitnessRequest>{25, "witness_request"};
void fields(auto& io, Of<raft::WitnessRequest> auto& request) {
    io("record", request.record);
    io("incarnation", request.incarnation);
}

template <>
inline constexpr Kind kind_of<raft::WitnessReply>{26, "witness_reply"};
void fields(auto& io, Of<raft::WitnessReply> auto& reply) {
    io("serial", reply.serial);
    io("incarnation", reply.incarnation);
}

template <>
inline constexpr Kind kind_of<raft::WitnessVote>{27, "witness_vote"};
void fields(auto& io, Of<raft::WitnessVote> auto& vote) {
    fields(io, vote.vote);
    holders_field(io, vote.holders);
}

void fields(auto& io, Of<WitnessKeys> auto& keys) {
    io("auth_revision", keys.auth_revision);
    io("node_keys", list(keys.nodes, 2 * machine::node_keys_max));
    cluster_keys_field(io, keys.cluster_keys);
}

// --- forwarded writes --------------------------------------------------------------------------------------

void fields(auto& io, Of<ForwardedCommand> auto& forwarded) {
    io("id", forwarded.id);
    io("timeout_ms", forwarded.timeout_ms);
    io("command", forwarded.command);
    if (!io.rare(forwarded.connection != 0)) return;
    io.optional();
    io("connection", forwarded.connection);
}

template <>
inline constexpr Kind kind_of<Forward>{10, "forward"};
void fields(auto& io, Of<Forward> auto& forward) {
    io("commands", list(forward.commands, limits::forward_commands_max));
    io.optional();
    io("term", forward.term);
    io("origin", forward.origin);
    if (io.rare(forward.sent_us != 0) && !is_at_log_identity(io)) io("sent_us", forward.sent_us);
}

void fields(auto& io, Of<ForwardedOutcome> auto& forwarded) {
    auto& outcome = forwarded.outcome;
    io("id", forwarded.id);
    io("code", outcome.code);
    io("revision", outcome.revision);
    io("deleted", outcome.deleted);
    message_field(io, forwarded.message);
    if (!io.rare(outcome.answer != nullptr)) return;
    io.require(outcome.code == Code::ok, "answer: a refusal has none");
    io("answer", content(outcome.answer));
}

template <>
inline constexpr Kind kind_of<ForwardReply>{11, "forward_reply"};
void fields(auto& io, Of<ForwardReply> auto& reply) {
    io("outcomes", list(reply.outcomes));
    io.optional();
    io("refuses_for_good", reply.refuses_for_good);
}

// --- snapshots and verification ----------------------------------------------------------------------------

template <>
inline constexpr Kind kind_of<ChunkRequest>{13, "chunk_request"};
void fields(auto& io, Of<ChunkRequest> auto& request) {
    fields(io, request.chunk);
}

template <>
inline constexpr Kind kind_of<ChunkReply>{14, "chunk_reply"};
void fields(auto& io, Of<ChunkReply> auto& reply) {
    fields(io, reply.chunk);
    io("found", reply.found);
    io("manifest", reply.manifest, Size{limits::snapshot_manifest_bytes_max});
    io("chunk", reply.bytes, Size{limits::snapshot_chunk_bytes_max});
    io("hash", reply.hash);
}

template <>
inline constexpr Kind kind_of<HistoryRequest>{28, "history_request"};
void fields(auto& io, Of<HistoryRequest> auto& request) {
    io("id", request.id);
    io("missing", request.missing.kind,
       UpTo<MissingHistory::Kind::untimed>{"be 0 gap, 1 damaged or 2 untimed"});
    io("first", request.missing.first);
    io("end", request.missing.end);
    io("offset", request.offset);
    io("bytes_max", request.bytes_max);
    io("erasures", request.erasures);
}

template <>
inline constexpr Kind kind_of<HistoryPiece>{29, "history_piece"};
void fields(auto& io, Of<HistoryPiece> auto& piece) {
    io("id", piece.id);
    io("first", piece.first);
    io("end", piece.end);
    io("first_time_ms", piece.first_time);
    io("last_time_ms", piece.last_time);
    io("excerpt_bytes", piece.excerpt_bytes);
    io("bytes", piece.bytes, Size{history_piece_bytes_max});
}

template <>
inline constexpr Kind kind_of<StateCheck>{16, "state_check"};
void fields(auto& io, Of<StateCheck> auto& check) {
    bool is_agreed = check.agreed.has_value();
    std::uint64_t agreed = check.agreed.value_or(0);
    io("index", check.index);
    io("form", check.form);
    io("is_agreed", is_agreed);
    io("agreed", agreed);
    if (is_agreed) derive(check.agreed, agreed);
}

template <>
inline constexpr Kind kind_of<StateReport>{17, "state_report"};
void fields(auto& io, Of<StateReport> auto& report) {
    io("index", report.index);
    io("form", report.form);
    io("hash", report.hash);
    io("is_corrupt", report.is_corrupt);
}

// --- members -----------------------------------------------------------------------------------------------

void fields(auto& io, Of<WitnessReport> auto& report) {
    io("disk_free_bytes", report.disk_free_bytes);
    io("disk_free_min_bytes", report.disk_free_min_bytes);
    io("certificate_file", text(report.certificate.file));
    io("certificate_expiry_s", report.certificate.expiry_s);
    io("certificate_expires_soon", report.certificate.expires_soon);
}

template <>
inline constexpr Kind kind_of<Greeting>{9, "greeting"};
void fields(auto& io, Of<Greeting> auto& greeting) {
    io("name", text(greeting.name), member_name_size);
    io("client_url", text(greeting.client_url), url_size);
    io("version", text(greeting.version), name_size);
    io("reply_wanted", greeting.reply_wanted);
    io.optional();
    io("peer_url", text(greeting.peer_url), peer_url_size);
    io("reads_level", greeting.reads);
    io("process", greeting.process);
    io("machine", text(greeting.machine), name_size);
    const bool has_health = greeting.stamp_us != 0 || !greeting.alarms.empty() ||
                            !greeting.token_key.empty() || !greeting.advertised_peer.empty();
    const bool has_quota = greeting.memory_limit_bytes != 0 || has_health;
    const bool has_limits = greeting.state_bytes_max != 0 || has_quota;
    const bool has_tail = !greeting.etcd_urls.empty() || has_limits;
    if (!io.rare(greeting.auth_revision != 0 || !greeting.plain_url.empty() || has_tail)) return;
    io("auth_revision", greeting.auth_revision);
    io("node_keys", list(greeting.node_keys, 2 * machine::node_keys_max));
    io("plain_url", text(greeting.plain_url), url_size);
    if (io.rare(has_tail)) io("etcd_urls", text(greeting.etcd_urls), Size{limits::etcd_urls_bytes_max});
    if (io.rare(has_limits)) io("state_bytes_max", greeting.state_bytes_max);
    if (io.rare(has_quota)) io("memory_limit_bytes", greeting.memory_limit_bytes);
    if (!io.rare(has_health)) return;
    io("stamp_us", greeting.stamp_us);
    io("alarms", list(greeting.alarms, limits::alarms_max));
    io("token_key", greeting.token_key, Size{token_key_bytes});
    if (io.rare(!greeting.advertised_peer.empty()) && !is_at_log_identity(io))
        io("advertised_peer", text(greeting.advertised_peer), peer_url_size);
}

template <>
inline constexpr Kind kind_of<ForwardedChange>{19, "member_change"};
void fields(auto& io, Of<ForwardedChange> auto& forwarded) {
    io("id", forwarded.id);
    io("timeout_ms", forwarded.timeout_ms);
    fields(io, forwarded.change);
    const bool has_rules = forwarded.rules != MemberRules{};
    if (!io.rare(forwarded.by.value != 0 || has_rules)) return;
    io("credential", forwarded.by);
    if (!io.rare(has_rules) || is_at_log_identity(io)) return;
    io("learners_max", forwarded.rules.learners_max);
    io("needs_spare_vote", forwarded.rules.needs_spare_vote);
}

template <>
inline constexpr Kind kind_of<ChangeReply>{20, "member_change_reply"};
void fields(auto& io, Of<ChangeReply> auto& reply) {
    io("id", reply.id);
    io("code", reply.code);
    message_field(io, reply.message);
    io("index", reply.index);
}

template <>
inline constexpr Kind kind_of<Dismissal>{21, "dismissal"};
void fields(auto& /*io*/, Of<Dismissal> auto& /*dismissal*/) {}

// --- leases ------------------------------------------------------------------------------------------------

template <>
inline constexpr Kind kind_of<ClockNotice>{22, "clock_notice"};
void fields(auto& io, Of<ClockNotice> auto& notice) {
    io("term", notice.term);
    io("time_ns", notice.time);
}

template <>
inline constexpr Kind kind_of<LeaseTimeRequest>{23, "lease_time_request"};
void fields(auto& io, Of<LeaseTimeRequest> auto& request) {
    io("id", request.id);
    io("lease", request.lease);
}

template <>
inline constexpr Kind kind_of<LeaseTimeReply>{24, "lease_time_reply"};
void fields(auto& io, Of<LeaseTimeReply> auto& reply) {
    io("id", reply.id);
    io("left_ms", reply.left);
}

}  // namespace kvbus::wire
