// The fields of each reply (PROTOCOL.md, 4). Where a definition has two types, a node writes the one with
// views and a client reads the one that owns its bytes.
#pragma once

#include "wire/peer_frames.h"
#include "wire/schema/admin_requests.h"
#include "wire/schema/status.h"

namespace kvbus::wire {

void head_fields(auto& io, Of<ReplyHead> auto& head, Of<Code> auto& code) {
    std::uint64_t version = protocol_version;
    io("version", version);
    io.require(version == protocol_version, "version: unknown");
    io("type", head.type);
    io("request_id", head.id);
    io("code", code);
    io("cluster", head.header.cluster);
    io("node", head.header.node);
    io("term", head.header.term);
    io("revision", head.header.revision);
    io("leader", head.header.leader);
}

void error_fields(auto& io, auto& message, auto& first_revision) {
    io.optional();
    io("message", text(message, limits::message_bytes_max));
    if (io.rare(first_revision != 0)) io("first_revision", first_revision);
}

// --- answers: in a reply, in the answer of a transaction, and in a kept or forwarded outcome ---------------

template <>
inline constexpr Kind kind_of<machine::PutAnswer> = kind_of<machine::Put>;
void fields(auto& io, Of<machine::PutAnswer> auto& put) {
    io("previous", list(put.previous));
}

template <>
inline constexpr Kind kind_of<machine::DeleteAnswer> = kind_of<machine::Delete>;
void fields(auto& io, Of<machine::DeleteAnswer> auto& remove) {
    io("deleted", remove.deleted);
    io("previous", list(remove.previous));
}

template <>
inline constexpr Kind kind_of<machine::AppendAnswer> = kind_of<machine::Append>;
void fields(auto& io, Of<machine::AppendAnswer> auto& append) {
    io("bytes", append.bytes);
}

template <>
inline constexpr Kind kind_of<machine::IncrementAnswer> = kind_of<machine::Increment>;
void fields(auto& io, Of<machine::IncrementAnswer> auto& increment) {
    io("value", increment.value);
}

void range_fields(auto& io, auto& range, const auto& records) {
    io("count", range.count);
    io("more", range.more);
    io("records", records);
}
template <>
inline constexpr Kind kind_of<machine::RangeAnswer> = kind_of<RangeRequest>;
void fields(auto& io, Of<machine::RangeAnswer> auto& range) {
    range_fields(io, range, list(range.kvs));
}

template <>
inline constexpr Kind kind_of<machine::TxnAnswer> = kind_of<machine::Txn>;
void fields(auto& io, Of<machine::TxnAnswer> auto& txn) {
    io("succeeded", txn.succeeded);
    io("answers", parts(txn.answers));
}

template <>
inline constexpr Kind kind_of<machine::LeaseAnswer> = kind_of<machine::LeaseGrant>;
void fields(auto& io, Of<machine::LeaseAnswer> auto& lease) {
    io("lease", lease.lease);
    io("ttl_ms", lease.ttl);
}

template <>
inline constexpr Kind kind_of<machine::CampaignAnswer> = kind_of<machine::Campaign>;
void fields(auto& io, Of<machine::CampaignAnswer> auto& campaign) {
    io("key", campaign.key);
    io("token", campaign.token);
}

void fields(auto& io, Of<machine::Answer> auto& answer) {
    kind_field(io, answer.body, "kind: no answer");
    chosen_fields(io, answer.body);
}

// --- replies to writes -------------------------------------------------------------------------------------

template <class Request>
using AnswerTo = typename decltype(kind_of<Request>)::Answer;

// The outcome of a put or a remove has an answer only when the request asked for the previous records.
template <class Answer>
concept RareAnswer = Of<Answer, machine::PutAnswer, machine::DeleteAnswer>;

template <class Answer>
void outcome_fields(auto& io, Of<machine::Outcome> auto& outcome) {
    io("revision", outcome.revision);
    if constexpr (RareAnswer<Answer>) {
        io("deleted", outcome.deleted);
        if (!io.rare(outcome.answer != nullptr)) return;
        auto& answer = alternative<Answer>(content(outcome.answer).body);
        io("previous", list(answer.previous));
        if constexpr (Of<Answer, machine::DeleteAnswer>) derive(answer.deleted, outcome.deleted);
    } else if constexpr (!std::is_void_v<Answer>) {
        fields(io, alternative<Answer>(content(outcome.answer).body));
    }
}

// --- other replies -----------------------------------------------------------------------------------------

void event_fields(auto& io, auto& is_put, auto& record, auto& previous) {
    RequestType type = is_put ? RequestType::put : RequestType::remove;
    io("type", type);
    io.require(type == RequestType::put || type == RequestType::remove, "type: no event");
    derive(is_put, type == RequestType::put);
    io("record", record);
    if (io.rare(previous.has_value())) io("previous", content(previous));
}
void fields(auto& io, Of<machine::Event> auto& event) {
    event_fields(io, event.is_put, event.record, event.previous);
}
void fields(auto& io, Of<WatchEvent> auto& event) {
    event_fields(io, event.is_put, event.kv, event.previous);
}

void watch_fields(auto& io, auto& next, auto& next_offset, const auto& events) {
    io("next", next);
    io("next_offset", next_offset);
    io("events", events);
}
void fields(auto& io, Of<WatchReply> auto& watch) {
    watch_fields(io, watch.next, watch.next_offset, list(watch.events));
}

void fields(auto& io, Of<DiskHistoryReply> auto& reply) {
    watch_fields(io, reply.next, reply.next_offset, list(reply.events));
    io("is_gap", reply.is_gap);
    io("unrecorded_prefixes", list(reply.unrecorded_prefixes));
    if (!io.rare(!reply.erased.empty() || reply.is_withheld)) return;
    io("erased", list(reply.erased));
    io("is_withheld", reply.is_withheld);
}

void fields(auto& io, Of<DatabasePiece> auto& piece) {
    io("revision", piece.revision);
    io("file_bytes", piece.file_bytes);
    io("bytes", piece.bytes);
}

void fields(auto& io, Of<LogPiece> auto& piece) {
    io("founding", piece.founding);
    io("epoch", piece.epoch);
    io("is_complete", piece.is_complete);
    io("state_hash", piece.state_hash);
    io("cluster_time_ms", piece.cluster_time);
    io("idle_ms", piece.idle);
    io("entries", list(piece.entries));
}

void fields(auto& io, Of<HoldWatchesReply> auto& reply) {
    io("goes_on", reply.goes_on);
}

void fields(auto& io, Of<machine::LeaseStatus, LeaseStatusReply> auto& status) {
    io("lease", status.lease);
    io("granted_ms", status.granted);
    io("left_ms", status.left);
    io("keys", list(status.keys));
}

void fields(auto& io, Of<Member> auto& member) {
    io("id", member.id);
    io("name", text(member.name));
    io("peer_url", text(member.peer_url));
    io("client_url", text(member.client_url));
    io.optional();
    io("learner", member.learner);
    if (io.rare(!member.etcd_urls.empty())) io("etcd_urls", text(member.etcd_urls));
}

void fields(auto& io, Of<MembersReply> auto& reply) {
    io("members", list(reply.members, limits::members_max, Excess::skipped));
    io.optional();
    io("as_of", reply.as_of);
    const bool has_setting =
        reply.request_bytes_max != limits::usual_request_bytes || !reply.witnesses.empty();
    if (io.rare(!reply.cluster_keys.empty() || has_setting)) cluster_keys_field(io, reply.cluster_keys);
    if (io.rare(has_setting)) io("max_request_bytes", reply.request_bytes_max);
    if (io.rare(!reply.witnesses.empty())) io("witnesses", list(reply.witnesses, limits::members_max));
}

void fields(auto& io, Of<AuthResult> auto& result) {
    io("caller", text(result.caller));
    io("state", result.state);
    io("cluster_secret", text(result.cluster_secret));
}

void fields(auto& io, Of<LoginReply> auto& reply) {
    io("token", text(reply.token), Size{token_bytes_max});
    io("recipe", reply.recipe);
    if (io.rare(reply.bcrypt_cost != 0)) io("bcrypt_cost", reply.bcrypt_cost);
}

void fields(auto& io, Of<SnapshotReply> auto& reply) {
    io("at_least", reply.at_least);
    io("manifest", reply.manifest);
}

void fields(auto& io, Of<ClientConnection> auto& connection) {
    io("id", connection.id);
    io("address", text(connection.address));
    io("user", text(connection.user));
    io("age_ms", connection.age_ms);
    io("calls", connection.calls);
    io("bytes", connection.bytes);
    io("watches", connection.watches);
    io("bytes_in", connection.bytes_in);
    io("bytes_unread", connection.bytes_unread);
}
void fields(auto& io, Of<ConnectionList> auto& reply) {
    io("count", reply.count);
    io("connections", list(reply.connections, limits::connections_listed_max, Excess::skipped));
}

void fields(auto& io, Of<NodeSetting> auto& setting) {
    io("name", text(setting.name));
    io("value", setting.value);
    io("origin", setting.origin);
    io("pending", setting.pending);
}
void fields(auto& io, Of<SettingList> auto& reply) {
    io("settings", list(reply.settings));
}

void fields(auto& io, Of<RevisionSpan> auto& span) {
    io("last", span.last);
    io("first_age_ms", span.first_age);
    io("last_age_ms", span.last_age);
}
void fields(auto& io, Of<Timeline> auto& reply) {
    io("spans", list(reply.spans));
}

void fields(auto& io, Of<PrefixUsage> auto& usage) {
    io("prefix", usage.prefix);
    io("keys", usage.keys);
    io("bytes", usage.bytes);
    io("history_bytes", usage.history_bytes);
}
void fields(auto& io, Of<UsagePart> auto& reply) {
    io("prefixes", list(reply.prefixes));
    io("next", reply.next);
}

// The fields behind the head of a reply to a request that is no write.
void body_fields(auto& io, auto& body) {
    fields(io, body);
}
void body_fields(auto& io, Of<NodeStatus> auto& status) {
    io("status", status);
}
void body_fields(auto& io, Of<std::span<const LeaseId>, std::vector<LeaseId>> auto& leases) {
    io("leases", list(leases));
}
void body_fields(auto& io, Of<ChunkReply, SnapshotChunkReply> auto& chunk) {
    io("found", chunk.found);
    io("chunk", chunk.bytes);
    io("hash", chunk.hash);
}

}  // namespace kvbus::wire
