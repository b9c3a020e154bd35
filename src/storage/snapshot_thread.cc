#include "storage/snapshot_thread.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "compression/chunks.h"
#include "storage/errors.h"
#include "storage/snapshot_loader.h"

namespace kvbus::storage {
namespace {

constexpr int niceness = 10;                                   // what clients wait for goes first
constexpr Duration rest_max = std::chrono::milliseconds{500};  // a write on a slow, busy disk
constexpr Duration trim_interval = std::chrono::seconds{1};

}  // namespace

SnapshotThread::SnapshotThread(SnapshotStore files, const machine::Limits& limits, Reports reports)
    : files_(std::move(files)),
      limits_(limits),
      reports_(std::move(reports)),
      jobs_("snapshots", {.timeout = [] { return trim_interval; }, .job = [this] { trim_spare(); }}) {
    jobs_.post([this] {
        setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), niceness);  // On Linux a thread has its own.
        trim_spare();
    });
}

void SnapshotThread::finish() {
    {
        const std::lock_guard lock(mutex_);
        if (std::exchange(closing_, true)) return;
    }
    rest_ended_.notify_one();
    jobs_.finish();
    if (!has_failed_) files_.trim_spare(monotonic_now(), /*may_stay=*/false);  // no later process can use it
}

void SnapshotThread::store(wire::SnapshotChunk chunk) {
    const std::uint64_t bytes = chunk.bytes.size();
    bytes_waiting_.fetch_add(bytes, std::memory_order_relaxed);
    add([this, chunk = std::move(chunk), bytes] { return store_now(chunk, bytes); });
}

void SnapshotThread::compress_and_store(wire::SnapshotChunk chunk) {
    const std::uint64_t bytes = chunk.bytes.size();
    bytes_waiting_.fetch_add(bytes, std::memory_order_relaxed);
    add([this, chunk = std::move(chunk), bytes] {
        const std::optional<wire::SnapshotChunk> smaller = compressed(chunk, compressor_);
        return store_now(smaller ? *smaller : chunk, bytes);
    });
}

void SnapshotThread::free_spare(std::function<void()> done) {
    add([this, done = std::move(done)] {
        files_.trim_spare(monotonic_now(), /*may_stay=*/false);
        done();
        return Result<void>{};
    });
}

void SnapshotThread::sync(std::uint64_t snapshot) {
    add([this, snapshot] {
        auto synced = sync_now(snapshot);
        if (synced.ok()) lost_.contains(snapshot) ? reports_.lost(snapshot) : reports_.synced(snapshot);
        return synced;
    });
}

void SnapshotThread::load(wire::SnapshotManifest manifest) {
    add([this, manifest = std::move(manifest)] { return load_now(manifest, true); });
}

void SnapshotThread::verify(wire::SnapshotManifest manifest) {
    add([this, manifest = std::move(manifest)] { return load_now(manifest, false); });
}

void SnapshotThread::hurry() {
    if (!hurries_.exchange(true, std::memory_order_relaxed)) rest_ended_.notify_one();
}

void SnapshotThread::remove(std::uint64_t snapshot) {
    {
        const std::lock_guard lock(mutex_);
        to_remove_.insert(snapshot);
    }
    add([this, snapshot] {
        files_.remove(snapshot);
        lost_.erase(snapshot);
        const std::lock_guard lock(mutex_);
        to_remove_.erase(to_remove_.find(snapshot));
        return Result<void>{};
    });
}

bool SnapshotThread::is_to_be_removed(std::uint64_t snapshot) {
    const std::lock_guard lock(mutex_);
    return to_remove_.contains(snapshot);
}

void SnapshotThread::read(wire::ChunkName chunk) {
    add([this, chunk] { return read_now(chunk); });
}

void SnapshotThread::dispose(machine::Machine machine) {
    add([machine = std::make_shared<machine::Machine>(std::move(machine))] { return Result<void>{}; });
}

void SnapshotThread::add(Work work) {
    jobs_.post([this, work = std::move(work)] {
        if (has_failed_) return;
        const Result<void> done = work();
        has_failed_ = !done.ok();
        if (has_failed_) reports_.failed(done.error());
        trim_spare();
    });
}

void SnapshotThread::trim_spare() {
    if (!has_failed_) files_.trim_spare(monotonic_now(), reports_.keeps_spares());
}

void SnapshotThread::rest() {
    std::unique_lock lock(mutex_);
    rest_ended_.wait_for(lock, std::min(monotonic_now() - busy_since_, rest_max),
                         [this] { return closing_ || hurries_.load(std::memory_order_relaxed); });
    busy_since_ = monotonic_now();
}

Result<void> SnapshotThread::store_now(const wire::SnapshotChunk& chunk, std::uint64_t plain_bytes) {
    busy_since_ = monotonic_now();
    const std::uint64_t snapshot = chunk.name.snapshot;
    // The plan for the disk has no space for the rest of an abandoned snapshot.
    if (is_to_be_removed(snapshot)) lost_.try_emplace(snapshot, Code::unavailable, "it was abandoned");
    auto stored = lost_.contains(snapshot) ? Result<void>{} : give_up_when_full(snapshot, write(chunk));
    if (!lost_.contains(snapshot)) bytes_stored_.fetch_add(chunk.bytes.size(), std::memory_order_relaxed);
    rest();
    if (bytes_waiting_.fetch_sub(plain_bytes, std::memory_order_relaxed) == plain_bytes)
        hurries_.store(false, std::memory_order_relaxed);
    return stored;
}

// What the log has in reserve is free when it was given up, and is not for snapshots.
Result<void> SnapshotThread::write(const wire::SnapshotChunk& chunk) {
    if (reports_.free_bytes() < chunk.bytes.size()) return no_space(files_.dir(), "write a snapshot");
    return files_.store(chunk, [this] { rest(); });
}

Result<void> SnapshotThread::sync_now(std::uint64_t snapshot) {
    return lost_.contains(snapshot) ? Result<void>{} : give_up_when_full(snapshot, files_.sync(snapshot));
}

// Nothing depends on one that does not count yet.
Result<void> SnapshotThread::give_up_when_full(std::uint64_t snapshot, const Result<void>& done) {
    if (done.ok() || done.error().code != Code::no_space) return done;
    log_warn("gives up a snapshot: " + done.error().message);
    files_.remove(snapshot);
    lost_.emplace(snapshot, done.error());
    return {};
}

// A snapshot that cannot be used is no failure: it came from outside.
Result<void> SnapshotThread::load_now(const wire::SnapshotManifest& manifest, bool builds) {
    const std::uint64_t snapshot = manifest.meta.id;
    if (auto synced = sync_now(snapshot); !synced.ok()) return synced;
    const auto load = [&]() -> Result<machine::Machine> {
        if (const auto lost = lost_.find(snapshot); lost != lost_.end()) return lost->second;
        if (builds) return load_machine(files_, manifest, limits_);
        if (const auto verified = verify_chunks(files_, manifest); !verified.ok()) return verified.error();
        return machine::Machine();
    };
    reports_.loaded(manifest, load());
    return {};
}

Result<void> SnapshotThread::read_now(const wire::ChunkName& chunk) {
    auto bytes = files_.read(chunk);
    if (!bytes.ok()) return located(files_.dir(), "", bytes.error());
    reports_.read({chunk, std::move(*bytes)});
    return {};
}

}  // namespace kvbus::storage
