// The thread that owns the chunks of snapshots, so that neither the loop nor the log waits for them: they are
// large, and none of them is urgent. Carries out what it is told in order. Any thread may tell it.
//
// A disk that is full ends a snapshot, and nothing else: its chunks go, so that the log has their room, and
// it is reported lost when it should be synced or loaded.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>

#include <kvbus/error.h>

#include "base/queues/job_thread.h"
#include "base/time.h"
#include "compression/zstd.h"
#include "machine/machine.h"
#include "storage/snapshot/snapshot_store.h"
#include "wire/snapshot.h"

namespace kvbus::storage {

class SnapshotThread {
  public:
    // Called on the thread.
    struct Reports {
        std::function<void(std::uint64_t snapshot)> synced;
        std::function<void(std::uint64_t snapshot)> lost;  // instead of synced
        std::function<void(const wire::SnapshotManifest&, Result<machine::Machine>)> loaded;
        std::function<void(wire::SnapshotChunk)> read;
        std::function<void(const Error&)> failed;   // at most once; it does and reports nothing afterwards
        std::function<std::uint64_t()> free_bytes;  // asks what the log leaves to snapshots
        std::function<bool()> keeps_spares = [] { return true; };
    };
    SnapshotThread(SnapshotStore files, const machine::Limits& limits, Reports reports);
    ~SnapshotThread() { finish(); }
    SnapshotThread(const SnapshotThread&) = delete;
    SnapshotThread& operator=(const SnapshotThread&) = delete;

    void store(wire::SnapshotChunk chunk);
    void compress_and_store(wire::SnapshotChunk chunk);
    void sync(std::uint64_t snapshot);             // makes durable what was stored of it
    void load(wire::SnapshotManifest manifest);    // the same, and builds the machine
    void verify(wire::SnapshotManifest manifest);  // as load(), but reports an empty machine
    void hurry();                                  // no rest until the queue is empty
    void remove(std::uint64_t snapshot);           // Its queued chunks are not written.
    void read(wire::ChunkName chunk);              // reported without bytes when there is none

    void dispose(machine::Machine machine);
    void free_spare(std::function<void()> done);  // `done` is called on the thread

    void finish();  // does what it was told; nothing after this

    [[nodiscard]] std::uint64_t bytes_waiting() const {  // to be stored
        return bytes_waiting_.load(std::memory_order_relaxed);
    }
    [[nodiscard]] std::uint64_t bytes_stored() const { return bytes_stored_.load(std::memory_order_relaxed); }

  private:
    using Work = std::function<Result<void>()>;
    void add(Work work);
    void trim_spare();
    void rest();  // as long as the thread was busy, so that the log has the disk for half of the time
    Result<void> store_now(const wire::SnapshotChunk& chunk, std::uint64_t plain_bytes);
    [[nodiscard]] bool is_to_be_removed(std::uint64_t snapshot);
    Result<void> write(const wire::SnapshotChunk& chunk);
    Result<void> sync_now(std::uint64_t snapshot);
    Result<void> give_up_when_full(std::uint64_t snapshot, const Result<void>& done);
    Result<void> load_now(const wire::SnapshotManifest& manifest, bool builds);
    Result<void> read_now(const wire::ChunkName& chunk);

    SnapshotStore files_;  // these seven are the thread's
    std::map<std::uint64_t, Error> lost_;
    machine::Limits limits_;
    Reports reports_;
    Instant busy_since_;
    Compressor compressor_;
    bool has_failed_ = false;

    std::atomic<std::uint64_t> bytes_waiting_ = 0;
    std::atomic<std::uint64_t> bytes_stored_ = 0;
    std::atomic<bool> hurries_ = false;
    std::mutex mutex_;
    std::condition_variable rest_ended_;
    std::multiset<std::uint64_t> to_remove_;  // The queue has a removal for each.
    bool closing_ = false;
    JobThread jobs_;
};

}  // namespace kvbus::storage
