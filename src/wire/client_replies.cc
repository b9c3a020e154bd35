#include "base/check.h"
#include "wire/client_frames.h"
#include "wire/reader.h"
#include "wire/schema/replies.h"
#include "wire/writer.h"

namespace kvbus::wire {
namespace {

constexpr const machine::Change* among_writes = nullptr;
constexpr const RequestBody* among_other_requests = nullptr;

// The fields of a whole reply, for append_array().
auto behind_head(const ReplyHead& head, Code code, auto visit_body) {
    return [&head, code, visit_body](auto& io) {
        head_fields(io, head, code);
        visit_body(io);
    };
}

void append_reply(std::string& out, const ReplyHead& head, const auto& body) {
    append_array(out, behind_head(head, Code::ok, [&](auto& io) { body_fields(io, body); }));
}

template <class Answer>
bool can_answer_with(const machine::Outcome& outcome) {
    if constexpr (std::is_void_v<Answer>) {
        return true;
    } else {
        return outcome.answer ? std::holds_alternative<Answer>(outcome.answer->body) : RareAnswer<Answer>;
    }
}

void read_reply(auto& io, Reply& reply) {
    Code code = Code::ok;
    head_fields(io, reply.head, code);
    if (code != Code::ok) {
        Error& error = std::get<Error>(reply.body);
        error.code = code;
        return error_fields(io, error.message, error.first_revision);
    }
    const auto type = static_cast<std::uint64_t>(reply.head.type);
    with_kind(among_writes, type, [&]<class T>(T*) {
        outcome_fields<AnswerTo<T>>(io, alternative<machine::Outcome>(reply.body));
    });
    with_kind(among_other_requests, type, [&]<class T>(T*) {
        if constexpr (!std::is_void_v<AnswerTo<T>>) body_fields(io, alternative<AnswerTo<T>>(reply.body));
    });
    io.require(!std::holds_alternative<Error>(reply.body), "type: no request that has a reply");
}

template <class Source>
Result<Reply> next_reply(std::string_view& rest) {
    Reader<Source> reader("reply", std::exchange(rest, {}));
    Reply reply;
    reader.array([&](auto& io) { read_reply(io, reply); });
    if (!reader.ok()) return Error{Code::malformed, "reply: not of this protocol"};
    rest = reader.rest();
    return reply;
}

}  // namespace

void append_error_reply(std::string& out, const ReplyHead& head, Code code, std::string_view message,
                        Revision first_revision) {
    KV_CHECK(code != Code::ok, "an error needs a code");
    append_array(out,
                 behind_head(head, code, [&](auto& io) { error_fields(io, message, first_revision.value); }));
}

void append_write_reply(std::string& out, const ReplyHead& head, const machine::Outcome& outcome) {
    KV_CHECK(outcome.code == Code::ok, "a refusal is an error reply");
    const bool is_write = with_kind(among_writes, static_cast<std::uint64_t>(head.type), [&]<class T>(T*) {
        if (!can_answer_with<AnswerTo<T>>(outcome))
            return append_error_reply(out, head, Code::invalid_argument,
                                      "sequence: already given to a write of another kind");
        append_array(
            out, behind_head(head, Code::ok, [&](auto& io) { outcome_fields<AnswerTo<T>>(io, outcome); }));
    });
    KV_CHECK(is_write, "no type of a write");
}

// flatten: most fields take one byte, which costs less than the call that writes it.
[[gnu::flatten]] void append_range_reply(std::string& out, const ReplyHead& head,
                                         const machine::RangeResult& result, bool keys_only) {
    KV_CHECK(result.code == Code::ok, "a refusal is an error reply");
    auto keys = keys_only ? result.records : std::vector<machine::Record>{};
    for (machine::Record& record : keys)
        record.value = {};
    const auto& records = keys_only ? keys : result.records;
    append_large_array(
        out, behind_head(head, Code::ok, [&](auto& io) { range_fields(io, result, list(records)); }));
}

void begin_range_reply(std::string& out, const ReplyHead& head, const machine::RangeResult& result) {
    const EncodedList records{result.records.size(), ""};  // they are the last field
    append_array(out, behind_head(head, Code::ok, [&](auto& io) { range_fields(io, result, records); }));
}

// The records of a large answer were found many turns ago, and have left the cache.
[[gnu::flatten]] void append_records(std::string& out, std::span<const machine::Record> records) {
    constexpr std::size_t records_ahead = 16;
    for (std::size_t at = 0; at < records.size(); ++at) {
        if (at + records_ahead < records.size()) machine::prefetch(records[at + records_ahead]);
        append_array(out, [&](auto& io) { fields(io, records[at]); });
    }
}

void append_range_reply_with_ttl(std::string& out, const ReplyHead& head, const machine::RangeResult& result,
                                 const std::vector<RecordWithTtl>& records) {
    append_large_array(
        out, behind_head(head, Code::ok, [&](auto& io) { range_fields(io, result, list(records)); }));
}

void append_records(std::string& out, std::span<const RecordWithTtl> records) {
    for (const RecordWithTtl& record : records)
        append_array(out, [&](auto& io) { fields(io, record); });
}

void WatchReplyBuilder::add(const machine::Event& event, const WatchRequest& request) {
    machine::Event sent = event;
    if (!request.prev_kv) sent.previous.reset();
    if (request.keys_only) sent.record.value = {};
    if (request.keys_only && sent.previous) sent.previous->value = {};
    append_large_array(bytes_, [&](auto& io) { fields(io, std::as_const(sent)); });
    ++count_;
}

void WatchReplyBuilder::append_to(std::string& out, const ReplyHead& head, Revision next,
                                  std::uint64_t next_offset) const {
    const EncodedList events{count_, bytes_};
    append_large_array(
        out, behind_head(head, Code::ok, [&](auto& io) { watch_fields(io, next, next_offset, events); }));
}

void append_lease_status_reply(std::string& out, const ReplyHead& head, const machine::LeaseStatus& status) {
    append_reply(out, head, status);
}

void append_leases_reply(std::string& out, const ReplyHead& head, std::span<const LeaseId> leases) {
    append_reply(out, head, leases);
}

void append_status_reply(std::string& out, const ReplyHead& head, const NodeStatus& status) {
    append_reply(out, head, status);
}

void append_snapshot_reply(std::string& out, const ReplyHead& head, Index at_least,
                           std::string_view manifest) {
    append_reply(out, head, SnapshotReply{at_least, std::string(manifest)});
}

void append_snapshot_chunk_reply(std::string& out, const ReplyHead& head, const ChunkReply& chunk) {
    append_reply(out, head, chunk);
}

void append_members_reply(std::string& out, const ReplyHead& head, const std::vector<Member>& members,
                          Index as_of, const std::vector<std::string>& cluster_keys,
                          std::size_t request_bytes_max, const std::vector<Member>& witnesses) {
    append_reply(out, head, MembersReply{members, as_of, cluster_keys, request_bytes_max, witnesses});
}

void append_auth_reply(std::string& out, const ReplyHead& head, const AuthResult& result) {
    append_reply(out, head, result);
}

void append_login_reply(std::string& out, const ReplyHead& head, const LoginReply& reply) {
    append_reply(out, head, reply);
}

void append_connections_reply(std::string& out, const ReplyHead& head, const ConnectionList& list) {
    append_reply(out, head, list);
}

void append_settings_reply(std::string& out, const ReplyHead& head, const SettingList& list) {
    append_reply(out, head, list);
}

void append_timeline_reply(std::string& out, const ReplyHead& head, const Timeline& timeline) {
    append_reply(out, head, timeline);
}

void append_disk_history_reply(std::string& out, const ReplyHead& head, const DiskHistoryReply& reply) {
    append_reply(out, head, reply);
}

void append_log_reply(std::string& out, const ReplyHead& head, const LogPiece& piece) {
    append_reply(out, head, piece);
}

void append_database_reply(std::string& out, const ReplyHead& head, const DatabasePiece& piece) {
    append_reply(out, head, piece);
}

void append_usage_reply(std::string& out, const ReplyHead& head, const UsagePart& part) {
    append_reply(out, head, part);
}

void append_hold_watches_reply(std::string& out, const ReplyHead& head, const HoldWatchesReply& reply) {
    append_reply(out, head, reply);
}

std::size_t answer_bytes_max(const machine::Answer& answer) {
    return array_bytes_max([&](auto& io) { fields(io, answer); });
}

Result<Reply> ReplyReader::next() {
    using enum RequestType;
    const auto type = static_cast<RequestType>(peek_number(rest_, 1));
    const bool is_about_cluster = type == status || type == members || type == member_change ||
                                  type == snapshot || type == snapshot_chunk || type >= connections;
    return is_about_cluster ? next_reply<Unpacker>(rest_) : next_reply<Cursor>(rest_);
}

}  // namespace kvbus::wire
