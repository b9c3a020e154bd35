// The requests of operators' tools: backups, changes of members, and inspection of a node (PROTOCOL.md, 3).
#pragma once

#include "wire/schema/requests.h"

namespace kvbus::wire {

// --- backups and members -----------------------------------------------------------------------------------

template <>
inline constexpr AnsweredBy<SnapshotReply> kind_of<SnapshotRequest>{RequestType::snapshot, "snapshot"};
void fields(auto& io, Of<SnapshotRequest> auto& request) {
    io.optional();
    io("at_least", request.at_least);
    if (io.rare(request.reads.value != 0)) io("reads_level", request.reads);
}

void fields(auto& io, Of<ChunkName> auto& name) {
    io("snapshot_id", name.snapshot);
    io("section", name.section);
    io.require(name.section <= SnapshotSection::changes,
               [] { return broken_rule("section", "unknown", "be 0 state or 1 changes", Code::malformed); });
    io("number", name.number);
}

template <>
inline constexpr AnsweredBy<SnapshotChunkReply> kind_of<SnapshotChunkRequest>{RequestType::snapshot_chunk,
                                                                              "snapshot_chunk"};
void fields(auto& io, Of<SnapshotChunkRequest> auto& request) {
    fields(io, request.chunk);
    if (io.rare(request.reads.value != 0)) io("reads_level", request.reads);
}

template <>
inline constexpr AnsweredBy<MembersReply> kind_of<MemberChange>{RequestType::member_change, "member_change"};
void fields(auto& io, Of<MemberChange> auto& change) {
    io("kind", change.kind);
    io("member", change.member);
    io.optional();
    io("successor", change.successor);
    io("name", text(change.name));
    io("peer_url", text(change.peer_url));
    io("options", options(&change.stays_learner, &change.is_forced));
    io("reads_level", change.reads_level);
    const std::optional<Error> error = check_member_change(change);
    io.require(!error, [&] { return *error; });
}

template <>
inline constexpr AnsweredBy<void> kind_of<Addressee>{RequestType::addressee, "addressee"};
void fields(auto& io, Of<Addressee> auto& addressee) {
    io("cluster", addressee.cluster);
    io.optional();
    io("members_as_of", addressee.members_as_of);
}

// --- looking into a node -----------------------------------------------------------------------------------

template <>
inline constexpr AnsweredBy<ConnectionList> kind_of<ConnectionsRequest>{RequestType::connections,
                                                                        "connections"};
void fields(auto& io, Of<ConnectionsRequest> auto& request) {
    io.optional();
    io("to_close", request.to_close);
}

template <>
inline constexpr AnsweredBy<SettingList> kind_of<SettingsRequest>{RequestType::settings, "settings"};
void fields(auto& /*io*/, Of<SettingsRequest> auto& /*request*/) {}

template <>
inline constexpr AnsweredBy<Timeline> kind_of<TimelineRequest>{RequestType::timeline, "timeline"};
void fields(auto& io, Of<TimelineRequest> auto& request) {
    io.optional();
    if (!io.rare(request.from || request.age.count() != 0)) return;
    io("from", request.from);
    io("age_ms", request.age);
}

constexpr std::size_t skipped_prefixes_max = 64;

template <>
inline constexpr AnsweredBy<DiskHistoryReply> kind_of<DiskHistoryRequest>{RequestType::disk_history,
                                                                          "disk_history"};
void fields(auto& io, Of<DiskHistoryRequest> auto& request) {
    io("key", request.key, key_size);
    io("range_end", request.range_end, range_end_size);
    io("from", request.from);
    io("offset", request.offset);
    io("last", request.last);
    io.optional();
    io("options", options(&request.prev_kv, &request.keys_only, &request.no_put));
    io("replaced_as_of", request.replaced_as_of);
    io("key_part", request.key_part, range_end_size);
    io("skipped_prefixes", list(request.skipped_prefixes, skipped_prefixes_max));
    if (io.rare(request.reads.value != 0)) io("reads_level", request.reads);
}

template <>
inline constexpr AnsweredBy<NodeStatus> kind_of<EraseDiskHistoryRequest>{RequestType::erase_disk_history,
                                                                         "erase_disk_history"};
void fields(auto& /*io*/, Of<EraseDiskHistoryRequest> auto& /*request*/) {}

template <>
inline constexpr AnsweredBy<DatabasePiece> kind_of<DatabaseRequest>{RequestType::database, "database"};
void fields(auto& io, Of<DatabaseRequest> auto& request) {
    io("file", request.file);
    io("offset", request.offset);
    io.optional();
    io("options", options(&request.serializable, &request.closes));
}

template <>
inline constexpr AnsweredBy<LogPiece> kind_of<LogRequest>{RequestType::log, "log"};
void fields(auto& io, Of<LogRequest> auto& request) {
    io("after", request.after.index);
    io("epoch", request.after.epoch);
}

void fields(auto& io, Of<OffsiteCopy> auto& copy) {
    io("url", text(copy.url), Size{offsite_url_bytes_max, false});
    io.require(copy.url.find('\n') == std::string::npos, "url: it must be one line");
    io("uploader", copy.uploader);
    io("retention_ms", copy.retention);
    io("age_ms", copy.age);
    io("is_age_known", copy.is_age_known);
    io("is_failing", copy.is_failing);
}

template <>
inline constexpr AnsweredBy<NodeStatus> kind_of<OffsiteReport>{RequestType::offsite, "offsite"};
void fields(auto& io, Of<OffsiteReport> auto& report) {
    io("copy", report.copy);
    io("takeover_ms", report.timeout);
    io("forgets", report.forgets);
}

template <>
inline constexpr AnsweredBy<UsagePart> kind_of<UsageRequest>{RequestType::usage, "usage"};
void fields(auto& io, Of<UsageRequest> auto& request) {
    io("prefix", request.prefix, range_end_size);
    io.optional();
    io("separator", request.separator);
    io("from", request.from, range_end_size);
}

template <>
inline constexpr AnsweredBy<NodeStatus> kind_of<DefragmentRequest>{RequestType::defragment, "defragment"};
void fields(auto& /*io*/, Of<DefragmentRequest> auto& /*request*/) {}

}  // namespace kvbus::wire
