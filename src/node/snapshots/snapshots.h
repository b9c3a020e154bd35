// Coordinates taking snapshots (taker.h), serving them to members and backup clients (holder.h), and fetching
// one that the leader offers (receiver.h). Databases in etcd's format (database_files.h) take turns with the
// taker. Owned by the loop thread.
#pragma once

#include <vector>

#include "node/answers.h"
#include "node/peers.h"
#include "node/replica.h"
#include "node/snapshots/database_files.h"
#include "node/snapshots/holder.h"
#include "node/snapshots/receiver.h"
#include "node/snapshots/taker.h"

namespace kvbus::node {

class Snapshots {
  public:
    // `current` is the snapshot on disk, or null. `log_bytes` is the size of the applied entries after it.
    Snapshots(const Config& config, Replica& replica, Disk& disk, const DiskGovernor& governor, Peers& peers,
              Answers& answers, const wire::SnapshotManifest* current, std::uint64_t log_bytes);

    // A request that reaches its deadline gets an empty manifest, and the client asks again.
    void serve_manifest(const Requester& requester, Instant deadline, const wire::SnapshotRequest& request);
    void serve_chunk(Instant now, const Requester& requester, const wire::SnapshotChunkRequest& request);
    // Opens the file if the request is its first one.
    void serve_database(Instant now, const Requester& requester, const wire::DatabaseRequest& request);
    [[nodiscard]] bool opens_database(const wire::DatabaseRequest& request) const {
        return request.offset == 0 && !request.closes && !databases_.contains(request.file);
    }
    [[nodiscard]] DatabaseFiles& databases() { return databases_; }

    // A member whose state is not trusted neither takes nor serves snapshots.
    void on_offer(Instant now, const raft::SnapshotMeta& offer) { receiver_.offered(now, offer, disk_); }
    void on_chunk_request(Instant now, NodeId from, const wire::ChunkRequest& request, bool is_trusted);
    void on_chunk_reply(Instant now, const wire::ChunkReply& reply);

    // Completions of disk jobs. install() returns true if the snapshot has replaced the state machine.
    void published(Instant now, const wire::SnapshotManifest& manifest, raft::EntryId log_start);
    void log_dropped(Instant now, raft::EntryId log_start);
    void unpublished(std::uint64_t snapshot) { taker_.unpublished(snapshot); }
    void chunk_read(Instant now, const wire::SnapshotChunk& chunk);
    [[nodiscard]] bool install(Instant now, const wire::SnapshotManifest& manifest,
                               Result<machine::Machine> machine);

    // A snapshot that does not fit beside the state is verified on disk, and loaded once the state is
    // dropped. The disk keeps the former snapshot and log until the install, so a crash loses nothing. The
    // first call needs all committed entries applied.
    [[nodiscard]] bool needs_state_dropped();
    void drop_state_and_load();
    [[nodiscard]] bool has_dropped_state() const { return replacement_ >= Replacement::loading; }
    [[nodiscard]] bool has_lost_state() const { return replacement_ == Replacement::failed; }

    // Whether writes force chunks out faster than the disk takes them, or would fill the disk before the
    // snapshot frees it.
    [[nodiscard]] bool throttles_log();
    void yield_to_memory() { taker_.yield_to_memory(replica_.machine, disk_); }

    void applied(const raft::Entry& entry, std::uint64_t visited) { taker_.applied(entry, visited); }
    void on_new_settings() { taker_.change_policy(config_.snapshots); }
    // `history_end` is DiskHistory::durable_end().
    void turn(Instant now, bool is_trusted, Revision history_end, bool has_many_writes);
    [[nodiscard]] Revision awaited_history() const { return taker_.awaited_history(); }
    void abandon(const Error& why);  // Cancels the snapshot in progress, and fails the waiting backups.

    [[nodiscard]] Instant deadline() const;
    [[nodiscard]] bool is_fetching() const { return receiver_.is_fetching(); }
    [[nodiscard]] std::uint64_t current_bytes() const { return taker_.last_bytes(); }
    [[nodiscard]] Index current_index() const { return taker_.last_index(); }
    [[nodiscard]] DiskLoad disk_load() const { return receiver_.added_to(taker_.disk_load()); }
    // A snapshot of at least this index follows as soon as possible. Zero withdraws that.
    void take_for_purge(Index at_least) { purged_through_ = at_least; }

  private:
    struct Backup {  // A client waits for a manifest.
        Requester requester;
        Instant deadline;
        Index at_least;
        machine::Level client_reads;
        bool is_new = true;  // answer_backups() has not seen it yet.
    };
    enum class Replacement : std::uint8_t { none, verifying, verified, loading, failed };

    [[nodiscard]] bool fits_beside_state(const wire::SnapshotManifest& manifest) const;
    void take(Instant now, Revision history_end, bool has_many_writes);
    void answer_backups(Instant now);
    void refuse_backups(const Error& why);

    const Config& config_;
    Replica& replica_;
    Disk& disk_;
    const DiskGovernor& governor_;
    Peers& peers_;
    Answers& answers_;

    SnapshotTaker taker_;
    SnapshotHolder holder_;
    SnapshotReceiver receiver_;
    DatabaseFiles databases_{config_, replica_};
    bool has_yielded_to_database_ = false;  // Then the next snapshot does not, so the log stays bounded.
    std::vector<Backup> backups_;
    Index purged_through_;
    std::optional<raft::SnapshotMeta> current_;
    Replacement replacement_ = Replacement::none;
    wire::SnapshotManifest verified_;
};

}  // namespace kvbus::node
