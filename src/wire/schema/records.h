// The stored records: log entries, Raft's state, manifests and backups (PROTOCOL.md, 12 to 15).
#pragma once

#include <algorithm>

#include "wire/backup.h"
#include "wire/log_record.h"
#include "wire/log_runs.h"
#include "wire/members.h"
#include "wire/rules.h"

namespace kvbus::wire {

void fields(auto& io, Of<machine::HistoryLimits> auto& history) {
    io("history_bytes_max", history.bytes_max);
    io("history_revisions_max", history.revisions_max);
    io("history_age_max_ns", history.age_max);
}

// The first array of a batch. Its time is filled in when the batch is complete.
struct BatchHead {
    FixedWidth time{};
    machine::HistoryLimits history;
    machine::Level raised_to;
    machine::MemoryLimits memory{};
};
void fields(auto& io, Of<BatchHead> auto& head) {
    io.exactly();  // so a release without levels refuses an entry that raises one, as it must
    std::uint64_t version = 1;
    io("version", version);
    io.require(version == 1, "version: unknown");
    io("time_ns", head.time);
    const bool limits_memory = head.memory != machine::MemoryLimits{};
    if (!io.rare(head.history != machine::HistoryLimits{} || head.raised_to || limits_memory)) return;
    fields(io, head.history);
    io.require(head.history.age_max >= Duration::zero(), "history_age_max_ns: negative");
    if (io.rare(head.raised_to.value != 0 || limits_memory)) io("level", head.raised_to);
    io.require(head.raised_to <= machine::level_newest, "level: unknown");
    if (!io.rare(limits_memory)) return;
    io("history_age_min_ns", head.memory.history_age_min);
    io.require(head.memory.history_age_min >= Duration::zero(), "history_age_min_ns: negative");
    io("state_bytes_max", head.memory.state_bytes_max);
    io("history_bytes_min", head.memory.history_bytes_min);
    io("saved_replies_bytes_max", head.memory.saved_replies_bytes_max);
}

void log_record_fields(auto& io, Of<raft::Entry> auto& entry, auto& chain) {
    io("term", entry.id.term);
    io("type", entry.type);
    io("chain", chain);
    io("data", entry.data);
}

void archived_fields(auto& io, Of<raft::Entry> auto& entry, auto& written, auto& state_hash) {
    io("written_ms", written);
    io("state_hash", state_hash);
    io("index", entry.id.index);
    io("term", entry.id.term);
    io("type", entry.type);
    io("data", entry.data);
}

void holders_field(auto& io, auto& holders) {
    io("holders", list(holders, limits::members_max));
    io.require(std::ranges::adjacent_find(holders, std::greater_equal{}) == holders.end(),
               "holders: must ascend");
}

void fields(auto& io, Of<raft::WitnessRecord> auto& record) {
    const raft::WitnessConfig& config = record.witness_config;
    io("record_term", record.term);
    io("serial", record.serial);
    io("floor_term", record.floor.term);
    io("floor_index", record.floor.index);
    holders_field(io, record.holders);
    io("members", record.witness_config.members);
    io.require(config.members.empty() || checked_membership(config.members.view()), "members: no membership");
    io("keys", record.witness_config.keys);
}

void fields(auto& io, Of<raft::HardState> auto& state) {
    io("term", state.term);
    io("vote", state.vote);
    io("commit", state.commit);
    if (io.rare(state.record.has_value())) io("record", content(state.record));
}

void fields(auto& io, Of<LogStart> auto& start) {
    io("previous_term", start.previous.term);
    io("previous_index", start.previous.index);
    io("chain", start.chain);
}

void fields(auto& io, Of<LogRun> auto& run) {
    io("first", run.first);
    io("segment", run.position.segment);
    io("offset", run.position.offset);
}

void fields(auto& io, Of<std::vector<LogRun>> auto& runs) {
    io("runs", list(runs));
}

void fields(auto& io, Of<Identity> auto& identity) {
    io("cluster", identity.cluster);
    io("node", identity.node);
    io("name", text(identity.node_name));
    io.optional();
    io("origin", identity.origin);
}

void fields(auto& io, Of<MemberRecord> auto& member) {
    io("id", member.id);
    io("name", text(member.name), member_name_size);
    io("peer_url", text(member.peer_url), peer_url_size);
    io("stays_learner", member.stays_learner);
}

void fields(auto& io, Of<std::span<const MemberRecord>, std::vector<MemberRecord>> auto& directory) {
    io("members", list(directory, limits::directory_members_max, Excess::skipped));
}

void fields(auto& io, Of<raft::SnapshotMeta> auto& meta) {
    auto& voters = meta.membership.voters;
    io("last_term", meta.last.term);
    io("last_index", meta.last.index);
    io("voters", list(voters, limits::members_max));
    io.require(std::ranges::adjacent_find(voters, std::greater_equal{}) == voters.end(),
               "voters: must ascend");
    io("holder", meta.holder);
    io("snapshot_id", meta.id);
}

// The whole membership of a snapshot, as raft::encode() has it. Older releases wrote its voters only.
void membership_field(auto& io, const raft::Membership& membership) {
    io("members", membership);
}
void membership_field(auto& io, raft::Membership& membership) {
    if (!io.rare(true)) return;
    std::string_view bytes;
    io("members", bytes);
    auto whole = checked_membership(bytes);
    io.require(whole && whole->voters == membership.voters, "members: must have the snapshot's voters");
    if (whole) membership = std::move(*whole);
}

void fields(auto& io, Of<std::pair<machine::ClusterTime, Revision>> auto& mark) {
    io("time_ns", mark.first);
    io("revision", mark.second);
}

constexpr std::uint64_t manifest_version_with_level = 2;  // A manifest of the first level keeps version 1.
void manifest_fields(auto& io, Of<SnapshotManifest> auto& manifest, std::uint64_t version) {
    fields(io, manifest.meta);
    io("revision", manifest.header.revision);
    io("compacted", manifest.header.compacted);
    io("time_ns", manifest.header.time);
    fields(io, manifest.header.history);
    io("marks", list(manifest.header.marks));
    io("keys", manifest.header.key_count);
    io("state_hash", manifest.header.state_hash);
    io("state_chunks", manifest.chunks[0]);
    io("change_chunks", manifest.chunks[1]);
    io("bytes", manifest.bytes);
    io("hash", manifest.hash);
    membership_field(io, manifest.meta.membership);
    if (version < manifest_version_with_level) return;
    io("level", manifest.header.level);
    if (io.rare(manifest.header.automatically_compacted != 0))
        io("automatically_compacted", manifest.header.automatically_compacted);
}

void backup_fields(auto& io, Of<BackupHead> auto& head, auto& encoded_manifest) {
    io("cluster", head.cluster);
    io("program_version", text(head.version));
    io("taken_ms", head.taken);
    io("manifest", encoded_manifest);
}

}  // namespace kvbus::wire
