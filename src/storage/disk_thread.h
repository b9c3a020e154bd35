// The disk of a running node: a thread that owns the log store, so that no sync ever blocks the loop, and one
// that owns the chunks of snapshots, so that they never hold up a sync of the log.
//
// Group commit without timers: the thread takes up to 4 MiB of what was submitted, stores it with one sync,
// reports it with one wake-up, and meanwhile the next batch gathers. A write costs the loop at most one futex
// wake, and the thread one futex wait, one synced write of the WAL, one write of the durable mark, and at
// most one write to the eventfd.
//
// All members belong to the loop thread. Writes complete in the order of submission; a fetch sees every write
// that was submitted before it. A publication waits for its chunks to be durable; writes that were submitted
// after it need not wait for that, but for those that install a snapshot, so that the last one counts.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include <kvbus/error.h>

#include "base/time.h"
#include "base/wake.h"
#include "node/ports.h"
#include "storage/log_store.h"
#include "storage/snapshot_thread.h"
#include "storage/sync_meter.h"

namespace kvbus::storage {

class DiskThread final : public node::Disk {
  public:
    // `on_failure` is called on one of the threads, at most once; they store and report nothing afterwards,
    // and the process is to end. `before_log_grows` precedes each write of entries or of a snapshot.
    DiskThread(std::unique_ptr<LogStore> store, SnapshotStore snapshots, const machine::Limits& limits,
               std::function<void(const Error&)> on_failure, std::function<void()> before_log_grows = {});
    ~DiskThread() override;  // stores what was submitted
    DiskThread(const DiskThread&) = delete;
    DiskThread& operator=(const DiskThread&) = delete;

    void submit(raft::Write write) override;
    void fetch(raft::LogFetch fetch) override;
    void store(wire::SnapshotChunk chunk) override;
    void compress_and_store(wire::SnapshotChunk chunk) override {
        snapshots_->compress_and_store(std::move(chunk));
    }
    void publish(wire::SnapshotManifest manifest, Index drop_through) override;
    void load(wire::SnapshotManifest manifest) override;
    void verify(wire::SnapshotManifest manifest) override { snapshots_->verify(std::move(manifest)); }
    void hurry_chunks() override { snapshots_->hurry(); }
    void discard(std::uint64_t snapshot) override;
    void read(wire::ChunkName chunk) override;
    void keep_spares(bool keeps) override { store_->keep_spares(keeps); }
    void begin_purge() override;
    void finish_purge(std::uint64_t number) override;
    void mark_corrupt(std::optional<std::string> why) override;
    void mark_offsite_copies(std::string text) override;
    void dispose(machine::Machine machine) override { snapshots_->dispose(std::move(machine)); }
    // At most a second old, or as old as the work under way, but for the chunks, of which it is exact.
    [[nodiscard]] Usage usage() const override;

    [[nodiscard]] const SyncMeter& sync_meter() const { return sync_meter_; }
    // When the thread last finished some work, or found none, which it does once a second.
    [[nodiscard]] Instant last_moved() const { return moved_.load(std::memory_order_relaxed); }

    void upgrade();  // as LogStore::upgrade(), before the writes that are submitted next

    struct Published {
        wire::SnapshotManifest manifest;
        raft::EntryId log_start;
    };
    struct Loaded {
        wire::SnapshotManifest manifest;
        Result<machine::Machine> machine;
    };
    // To be handed on in this order.
    struct Completions {
        std::optional<raft::WriteId> persisted_through;
        std::vector<std::pair<raft::LogFetch, std::vector<raft::Entry>>> fetched;
        std::vector<Published> published;
        std::vector<std::uint64_t> unpublished;  // snapshots that the disk had no room for
        std::vector<Loaded> loaded;
        std::vector<wire::SnapshotChunk> chunks_read;
        std::optional<node::PurgeReport> purged;
    };

    // Becomes readable when there are completions. Taken before that, they leave one empty wake-up.
    [[nodiscard]] int completions_fd() const { return wake_.fd(); }
    [[nodiscard]] Completions take_completions();

  private:
    struct Publication {
        wire::SnapshotManifest manifest;
        Index drop_through;
        bool is_synced = false;  // its chunks
    };
    struct CorruptMark {
        std::optional<std::string> why;
    };
    struct PurgeStep {
        std::optional<std::uint64_t> finishes;  // None: it begins a purge.
    };
    // What is carried out together, in this order.
    struct Work {
        bool upgrades = false;
        std::vector<wire::SnapshotManifest> loaded;
        std::vector<raft::Write> writes;
        std::optional<Publication> publication;
        std::optional<PurgeStep> purge;
        std::vector<raft::LogFetch> fetches;
        std::optional<CorruptMark> mark;
        std::optional<std::string> offsite_copies;

        [[nodiscard]] bool empty() const {
            return !upgrades && writes.empty() && !publication && !purge && fetches.empty() && !mark &&
                   !offsite_copies;
        }
        void clear() {
            upgrades = false;
            mark.reset();
            offsite_copies.reset();
            loaded.clear();
            writes.clear();
            publication.reset();
            purge.reset();
            fetches.clear();
        }
    };

    void run();
    [[nodiscard]] bool wait_for(Work& work);
    void take(Work& work);
    [[nodiscard]] Result<void> carry_out(Work& work);
    [[nodiscard]] Result<void> publish(Publication& publication);
    [[nodiscard]] Result<void> purge(const PurgeStep& step);
    void remove_replaced(std::optional<std::uint64_t> before);
    template <class Add>
    void enqueue(Add add);  // add: what to do under the lock
    template <class Add>
    void report(Add add);  // add: what to do with completions_
    [[nodiscard]] SnapshotThread::Reports snapshot_reports();
    void measure_when_due();
    void remember(const FreeSpace& free);
    void fail(const Error& error);

    std::unique_ptr<LogStore> store_;  // the thread's from its start to its end
    std::function<void(const Error&)> on_failure_;
    std::function<void()> before_log_grows_;
    Instant measured_{};  // the thread's

    std::mutex mutex_;
    std::condition_variable work_arrived_;
    std::vector<std::variant<raft::Write, Publication, PurgeStep>> queue_;
    std::vector<raft::LogFetch> fetches_;
    std::optional<CorruptMark> mark_;
    std::optional<std::string> offsite_copies_;
    std::vector<wire::SnapshotManifest> loaded_;  // and not told to the store yet
    bool upgrades_ = false;
    Completions completions_;
    bool reported_ = false;  // the eventfd is readable, or about to be
    bool closing_ = false;
    bool failed_ = false;
    Wake wake_;

    std::atomic<std::uint64_t> bytes_ = 0;
    // With the chunks that were stored until then, so that later chunks can be subtracted.
    std::atomic<std::uint64_t> free_and_stored_bytes_ = 0;
    std::atomic<std::uint64_t> free_files_ = 0;
    std::atomic<std::uint64_t> syncs_ = 0;
    std::atomic<Instant> moved_;
    SyncMeter sync_meter_;

    raft::WriteId submitted_;  // these two are the loop's
    bool is_upgrade_submitted_ = false;
    std::optional<SnapshotThread> snapshots_;
    std::thread thread_;
};

}  // namespace kvbus::storage
