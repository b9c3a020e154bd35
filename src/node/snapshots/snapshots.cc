#include "node/snapshots/snapshots.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/overloaded.h"
#include "base/sometimes.h"
#include "compression/chunks.h"
#include "machine/weights.h"
#include "wire/compressed/chunk.h"

namespace kvbus::node {
namespace {

constexpr std::size_t backups_max = 64;

// The timeout outlasts the restart of a killed process.
Duration fetch_timeout(const Config& config) {
    return 5 * config.raft.election_timeout_max;
}

std::string size_of(const wire::SnapshotManifest& manifest) {
    return "snapshot of " + std::to_string(manifest.header.key_count) + " keys, " +
           std::to_string(manifest.bytes >> 20) + " MiB, at log index " +
           std::to_string(manifest.meta.last.index.value);
}

}  // namespace

Snapshots::Snapshots(const Config& config, Replica& replica, Disk& disk, const DiskGovernor& governor,
                     Peers& peers, Answers& answers, const wire::SnapshotManifest* current,
                     std::uint64_t log_bytes)
    : config_(config),
      replica_(replica),
      disk_(disk),
      governor_(governor),
      peers_(peers),
      answers_(answers),
      taker_(config.snapshots, config.self, config.session.value, current, replica.applied.index, log_bytes,
             replica.machine.keys_visited()),
      holder_(fetch_timeout(config), current),
      receiver_({.chunk = 2 * config.raft.election_timeout_max, .holder = fetch_timeout(config)}) {
    if (current != nullptr) current_ = current->meta;
}

void Snapshots::turn(Instant now, bool is_trusted, Revision history_end, bool has_many_writes) {
    if (is_trusted && !databases_.has_image()) take(now, history_end, has_many_writes);
    if (taker_.is_walking() && databases_.awaits_image() && !std::exchange(has_yielded_to_database_, true))
        taker_.abandon(replica_.machine, disk_);
    databases_.turn(now, !taker_.is_walking());
    receiver_.reached(replica_.applied.index, disk_);
    for (const auto requests = receiver_.due(now, disk_, config_.memory.snapshot_queue.pause);
         const auto& chunk : requests.chunks)
        peers_.send(requests.holder, wire::ChunkRequest{chunk});
}

Instant Snapshots::deadline() const {
    Instant deadline = std::min({taker_.deadline(), receiver_.deadline(), databases_.deadline()});
    for (const Backup& backup : backups_)
        deadline = std::min(deadline, backup.is_new ? Instant{} : backup.deadline);
    return deadline;
}

void Snapshots::take(Instant now, Revision history_end, bool has_many_writes) {
    if (!backups_.empty()) answer_backups(now);
    Index wanted;
    for (const Backup& backup : backups_)
        wanted = std::max(wanted, backup.at_least);
    DiskPlan plan = governor_.plan();
    // The space is there for one snapshot, and the fetched one frees the log too.
    if (receiver_.is_storing()) plan.wants_early_snapshot = false;
    taker_.turn(now, replica_.applied, replica_.core.applied_membership(),
                {wanted, holder_.is_fetched(now), holder_.is_backed_up(now), config_.memory.snapshot_queue,
                 replica_.leads() ? &replica_.core : nullptr, config_.disk_free_bytes_min, plan,
                 purged_through_, history_end, has_many_writes && !databases_.awaits_image()},
                replica_.machine, disk_);
    if (taker_.lacked_bytes() == 0 || !wanted) return;
    refuse_backups({Code::no_space, "member " + config_.name +
                                        " has no room for a snapshot: that would take " +
                                        std::to_string(taker_.lacked_bytes() >> 20) +
                                        " MiB of free disk space; make room on it, or ask another member"});
}

void Snapshots::published(Instant now, const wire::SnapshotManifest& manifest, raft::EntryId log_start) {
    has_yielded_to_database_ = false;
    if (!taker_.published(manifest)) return;
    holder_.make_current(manifest);
    current_ = manifest.meta;
    replica_.core.compacted(now, manifest.meta, log_start);
    log_info("member " + config_.name + " has taken a " + size_of(manifest) + "; its log begins after " +
             std::to_string(log_start.index.value));
}

void Snapshots::log_dropped(Instant now, raft::EntryId log_start) {
    if (current_) replica_.core.compacted(now, *current_, log_start);
}

void Snapshots::abandon(const Error& why) {
    taker_.abandon(replica_.machine, disk_);
    databases_.close_all();
    refuse_backups(why);
}

void Snapshots::serve_manifest(const Requester& requester, Instant deadline,
                               const wire::SnapshotRequest& request) {
    if (backups_.size() >= backups_max)
        return answers_.overloaded(requester, "too many wait for a snapshot of this member; try again later");
    backups_.push_back({requester, deadline, request.at_least, request.reads});
}

void Snapshots::answer_backups(Instant now) {
    std::erase_if(backups_, [&](Backup& backup) {
        backup.is_new = false;
        const bool is_there =
            taker_.last_index() && backup.at_least <= taker_.last_index() && !taker_.is_publishing();
        if (!is_there && now < backup.deadline) return false;
        answers_.reply(backup.requester, wire::append_snapshot_reply, backup.at_least,
                       is_there ? holder_.manifest_for(backup.client_reads) : std::string_view{});
        if (is_there) holder_.promised(now);
        return true;
    });
}

void Snapshots::refuse_backups(const Error& why) {
    for (const Backup& backup : std::exchange(backups_, {}))
        answers_.error(backup.requester, why);
}

void Snapshots::serve_chunk(Instant now, const Requester& requester,
                            const wire::SnapshotChunkRequest& request) {
    const wire::ChunkName& chunk = request.chunk;
    if (holder_.is_guard(chunk))
        return answers_.reply(
            requester, wire::append_snapshot_chunk_reply,
            wire::ChunkReply{.chunk = chunk, .found = true, .hash = wire::hash_of(chunk, {})});
    const auto asked =
        holder_.asked(now, SnapshotHolder::BackupClient{requester, request.reads}, chunk, disk_);
    if (asked == SnapshotHolder::Asked::gone)
        answers_.large_reply(requester, 0, wire::append_snapshot_chunk_reply,
                             wire::ChunkReply{.chunk = chunk});
    if (asked == SnapshotHolder::Asked::queue_full)
        answers_.error(requester, Code::overloaded,
                       "too many fetch the snapshot of this member; try again later");
}

void Snapshots::serve_database(Instant now, const Requester& requester,
                               const wire::DatabaseRequest& request) {
    if (request.closes) {
        databases_.close(request.file);
        return answers_.reply(requester, wire::append_database_reply, wire::DatabasePiece{});
    }
    if (opens_database(request))
        if (const Result<void> opened = databases_.open(now, request.file); !opened)
            return answers_.error(requester, opened.error());
    const Result<const wire::DatabasePiece*> piece = databases_.read(now, request.file, request.offset);
    if (!piece) return answers_.error(requester, piece.error());
    answers_.large_reply(requester, (*piece)->bytes.size(), wire::append_database_reply, **piece);
}

void Snapshots::on_chunk_request(Instant now, NodeId from, const wire::ChunkRequest& request,
                                 bool is_trusted) {
    if (!is_trusted || holder_.asked(now, from, request.chunk, disk_) == SnapshotHolder::Asked::gone)
        peers_.send(from, wire::ChunkReply{.chunk = request.chunk}, Lane::bulk);
}

void Snapshots::chunk_read(Instant now, const wire::SnapshotChunk& chunk) {
    const auto reply = holder_.reply_with(chunk);
    const auto to_node = [&](NodeId node) {
        peers_.send(node, reply, Lane::bulk);
        if (reply.found) replica_.core.snapshot_part_sent(now, node, reply.bytes.size());
    };
    const auto to_client = [&](const SnapshotHolder::BackupClient& client) {
        const auto send = [&](const wire::ChunkReply& sent) {
            answers_.large_reply(client.requester, sent.bytes.size(), wire::append_snapshot_chunk_reply,
                                 sent);
        };
        if (client.reads >= machine::level_compression || !wire::is_compressed(reply.bytes))
            return send(reply);
        const Result<wire::SnapshotChunk> plain = decompressed(chunk);
        plain ? send(holder_.reply_with(*plain)) : answers_.error(client.requester, plain.error());
    };
    for (const auto& fetcher : holder_.waiting_for(chunk.name))
        std::visit(Overloaded{to_node, to_client}, fetcher);
}

bool Snapshots::throttles_log() {
    const bool has_long_queue =
        taker_.is_walking() && disk_.usage().chunk_bytes_waiting > config_.memory.snapshot_queue.throttle;
    const bool throttles = has_long_queue || governor_.paces_log();
    if (throttles) disk_.hurry_chunks();
    return throttles;
}

void Snapshots::on_chunk_reply(Instant now, const wire::ChunkReply& reply) {
    const wire::SnapshotManifest* complete =
        receiver_.replied(now, reply, disk_, config_.disk_free_bytes_min);
    if (complete == nullptr) return;
    if (fits_beside_state(*complete)) return disk_.load(*complete);
    replacement_ = Replacement::verifying;
    disk_.verify(*complete);
}

// The manifest does not count the history's changes, which take up to four times their encoded size.
bool Snapshots::fits_beside_state(const wire::SnapshotManifest& manifest) const {
    const std::uint64_t changes =
        std::min(manifest.bytes, manifest.chunks[1] * config_.snapshots.chunk_bytes);
    const std::uint64_t needed =
        manifest.bytes + 3 * changes + manifest.header.key_count * machine::weights::live_key;
    const std::uint64_t limit =
        config_.memory_limit_bytes != 0 ? config_.memory_limit_bytes : default_quota(config_.memory.total);
    const std::uint64_t held = replica_.machine.memory_bytes();
    return limit == 0 || held == 0 || held + needed <= limit;
}

bool Snapshots::needs_state_dropped() {
    if (replacement_ != Replacement::verified) return false;
    if (!replica_.leads() && verified_.meta.last.index > replica_.applied.index) return true;
    replacement_ = Replacement::none;
    receiver_.loaded();
    disk_.discard(verified_.meta.id);
    return false;
}

void Snapshots::drop_state_and_load() {
    sometimes(Sometimes::state_dropped_for_snapshot);
    log_info("member " + config_.name + " drops its state to make room for a " + size_of(verified_));
    replacement_ = Replacement::loading;
    taker_.abandon(replica_.machine, disk_);
    databases_.close_all();
    disk_.dispose(std::exchange(replica_.machine, replica_.machine.without_data()));
    disk_.load(verified_);
}

bool Snapshots::install(Instant now, const wire::SnapshotManifest& manifest,
                        Result<machine::Machine> machine) {
    if (replacement_ == Replacement::verifying && machine.ok()) {
        replacement_ = Replacement::verified;
        verified_ = manifest;
        return false;
    }
    receiver_.loaded();
    if (!machine.ok()) {
        sometimes(Sometimes::received_snapshot_refused);
        log_warn("member " + config_.name + " cannot use a received " + size_of(manifest) + ": " +
                 machine.error().message);
    }
    if (!machine.ok() || !replica_.core.install(now, manifest.meta)) {
        replacement_ = has_dropped_state() ? Replacement::failed : Replacement::none;
        disk_.discard(manifest.meta.id);
        return false;
    }
    replacement_ = Replacement::none;
    taker_.superseded(manifest, replica_.machine, disk_);
    databases_.close_all();
    disk_.dispose(std::exchange(replica_.machine, std::move(*machine)));
    replica_.applied = manifest.meta.last;
    holder_.make_current(manifest);
    current_ = manifest.meta;
    log_info("member " + config_.name + " has installed a " + size_of(manifest));
    return true;
}

}  // namespace kvbus::node
