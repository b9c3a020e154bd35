// The disk of a simulated node. As the real one it does everything in the order of submission, and makes all
// that waits durable with one sync, which takes time; what a crash finds in flight is lost from some part on,
// since a write-ahead log that is torn anywhere ends there. Syncs may be slow, or fail, which ends the
// process. A machine is made of a snapshot's chunks, and of nothing else. Other chunks wait meanwhile, since
// the real disk does both in one thread. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "machine/machine.h"
#include "node/ports.h"
#include "scenario/memory_disk.h"
#include "sim/agenda.h"
#include "sim/plan.h"
#include "sim/snapshot_store.h"
#include "sim/step_checker.h"

namespace kvbus::sim {

class SimulatedDisk final : public node::Disk {
  public:
    // Told on the agenda, only while the process that asked lives; what is handed in, at once.
    struct Reports {
        std::function<void(const raft::Write&)> submitting;
        std::function<void(const wire::SnapshotManifest&)> publishing;
        std::function<void(raft::WriteId through)> persisted;
        std::function<void(const raft::LogFetch&, std::vector<raft::Entry>)> fetched;
        std::function<void(const wire::SnapshotManifest&, raft::EntryId log_start)> published;
        std::function<void(std::uint64_t snapshot)> unpublished;
        std::function<void(const wire::SnapshotManifest&, Result<machine::Machine>)> loaded;
        std::function<void(wire::SnapshotChunk)> chunk_read;
        std::function<void(Duration down)> failed;  // a sync; the process must end
    };
    // `image` and the others outlive it.
    SimulatedDisk(NodeId node, const Plan& plan, Agenda& agenda, StepChecker& watch,
                  scenario::MemoryDisk& image, Reports reports);

    void submit(raft::Write write) override;
    void fetch(raft::LogFetch fetch) override;
    void store(wire::SnapshotChunk chunk) override;
    void publish(wire::SnapshotManifest manifest, Index drop_through) override;
    void load(wire::SnapshotManifest manifest) override;
    void discard(std::uint64_t snapshot) override;
    void read(wire::ChunkName chunk) override;
    // At once, as nothing depends on when.
    void mark_corrupt(std::optional<std::string> why) override { corrupt_ = std::move(why); }
    [[nodiscard]] const std::optional<std::string>& corrupt() const { return corrupt_; }
    void dispose(machine::Machine) override {}
    [[nodiscard]] Usage usage() const override;

    // What a process that starts finds of snapshots: the one that counts, and the machine that it tells of.
    // Chunks of others go. Errors: it is damaged.
    struct Found {
        std::optional<wire::SnapshotManifest> snapshot;
        machine::Machine machine;
    };
    [[nodiscard]] Result<Found> recover();

    void crash();                 // of the process
    void wipe() { image_ = {}; }  // after a crash, and without snapshots
    void slow_until(Instant until) { slow_until_ = until; }
    void set_sync_time(Duration time) {
        sync_us_min_ = sync_us_max_ = static_cast<std::uint64_t>(to_microseconds(time));
    }
    void stall() { is_stalled_ = true; }  // no sync ends until repair(), or a crash
    [[nodiscard]] bool is_slow() const { return agenda_.now() < slow_until_; }
    [[nodiscard]] bool is_stalled() const { return is_stalled_; }
    // Has so much room, and from then on again as much as anybody wants. Chunks that come while it has none
    // are lost; what the node needs for itself is there.
    void full_until(Instant until, std::uint64_t free_bytes = 0);
    [[nodiscard]] bool is_full() const { return agenda_.now() < full_until_ && full_bytes_ == 0; }
    [[nodiscard]] bool lacks_room() const { return agenda_.now() < full_until_; }
    // The process has taken a turn, in which it may have looked. Then it must go by that.
    void looked_at() { known_to_be_full_ = is_full(); }
    [[nodiscard]] bool is_known_to_be_full() const { return is_full() && known_to_be_full_; }
    void repair();                                           // from now on all syncs are quick, and work
    void fail_next_sync(Duration down) { failure_ = down; }  // and then the disk is away
    void rot_next_load() { rots_ = true; }                   // a bit flips in what was received
    [[nodiscard]] bool is_busy() const { return syncing_ > 0 || loading_ > 0; }
    [[nodiscard]] const scenario::MemoryDisk& image() const { return image_; }
    [[nodiscard]] const SnapshotStore& snapshots() const { return snapshots_; }

  private:
    // What waits for a sync. A write is the next of those that the image has in flight.
    struct NextWrite {
        raft::WriteId id;
    };
    struct Publication {
        wire::SnapshotManifest manifest;
        Index drop_through;
    };
    struct Load {
        wire::SnapshotManifest manifest;
        SnapshotStore::Chunks chunks;
    };
    using Job = std::variant<NextWrite, Publication, Load>;

    void add(Job job);
    void start_sync();
    void end_sync_after(std::uint64_t us);  // whatever was planned before
    void end_sync();
    void complete(std::size_t jobs);
    void complete(const NextWrite&);
    void complete(const Publication& publication);
    void complete(const Load& load);
    void report(const Job& job);
    void finish(Load& load);
    void rot(Load& load);
    void maybe_back_up();
    void after(std::uint64_t us, std::function<void()> action);  // unless the process has ended

    NodeId node_;
    Agenda& agenda_;
    StepChecker& watch_;
    scenario::MemoryDisk& image_;
    SnapshotStore snapshots_;
    Reports reports_;
    Random random_;
    machine::Limits limits_;
    std::uint64_t sync_us_min_, sync_us_max_, load_us_max_;
    Instant backs_up_before_;  // the queue of snapshot chunks, now and then
    Instant backlog_until_{};
    std::uint64_t backlog_bytes_ = 0;
    std::uint64_t last_stored_ = 0;  // the snapshot of the last chunk
    std::uint64_t life_ = 0;         // counts crashes: what was begun before one is never reported
    std::deque<Job> jobs_;
    std::uint64_t end_ = 0;      // counts the ends that were planned: only the last one counts
    std::size_t syncing_ = 0;    // the jobs that the sync under way makes durable
    std::size_t forgotten_ = 0;  // jobs reported durable by a retried sync, though they are not: a mutant's
    std::optional<wire::SnapshotManifest> uncounted_;  // will count with the next job: a mutant's
    std::uint64_t loading_ = 0;
    std::map<std::uint64_t, wire::SnapshotManifest> loaded_;  // may be installed
    Instant slow_until_{};
    bool is_stalled_ = false;
    Instant full_until_{};
    std::uint64_t full_bytes_ = 0;  // that are free until then
    bool known_to_be_full_ = false;
    std::set<std::uint64_t> lost_;     // snapshots that there was no room for
    std::optional<Duration> failure_;  // of the next sync
    bool rots_ = false;
    std::optional<std::string> corrupt_;
};

}  // namespace kvbus::sim
