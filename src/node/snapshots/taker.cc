#include "node/snapshots/taker.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/membership.h"

namespace kvbus::node {
namespace {

constexpr std::uint64_t entry_overhead = 64;  // Makes small entries count too.
// A restart replays the log, where visiting one key of a range takes as long as this many bytes of puts.
constexpr std::uint64_t bytes_per_key_visited = 16;
constexpr std::uint64_t samples_max = 16;  // The retained log is sampled this often.
// While the current snapshot is being fetched, the log may grow to this multiple of its threshold.
constexpr std::uint64_t growth_while_fetched = 4;
// A state that has shrunk by half plus this much gets a new snapshot, to free disk and shorten a restart.
constexpr std::uint64_t shrinkage_min = 64 << 20;
// The pace beside many writes. By default a snapshot then ends within half of the log's next interval.
constexpr std::uint64_t paced_bytes_per_log_byte = 4;
constexpr std::uint64_t paced_bytes_per_millisecond = 8 << 10;
constexpr Duration pace_pause = std::chrono::milliseconds{5};
constexpr Duration backup_pause = std::chrono::milliseconds{100};
constexpr Duration history_pause = std::chrono::milliseconds{2};
constexpr Duration history_wait_max = std::chrono::seconds{5};  // A stalled history must not keep the log.

}  // namespace

SnapshotTaker::SnapshotTaker(const SnapshotPolicy& policy, NodeId self, std::uint64_t seed,
                             const wire::SnapshotManifest* last, Index applied, std::uint64_t log_bytes,
                             std::uint64_t keys_visited)
    : policy_(policy),
      self_(self),
      random_(seed),
      log_bytes_(log_bytes),
      cost_(log_bytes + keys_visited * bytes_per_key_visited) {
    if (last != nullptr) {
        last_index_ = last->meta.last.index;
        last_bytes_ = last->bytes;
        in_step_with_ = last->meta.holder == self ? std::nullopt : std::optional(last->meta.holder);
    }
    samples_.push_back({applied, log_bytes_});
}

void SnapshotTaker::applied(const raft::Entry& entry, std::uint64_t keys_visited) {
    const std::uint64_t bytes = entry.data.size() + entry_overhead;
    log_bytes_ += bytes;
    cost_ += bytes + keys_visited * bytes_per_key_visited;
    if (log_bytes_ - samples_.back().bytes < policy_.log_bytes_kept / samples_max) return;
    samples_.push_back({entry.id.index, log_bytes_});
    const std::uint64_t sampled_bytes = std::max(policy_.log_bytes_kept, cheap_log_bytes());
    while (samples_.size() > 1 && log_bytes_ - samples_[1].bytes >= sampled_bytes)
        samples_.pop_front();
}

Index SnapshotTaker::start_of_last(std::uint64_t bytes) const {
    const auto is_within = [&](const Sample& sample) { return log_bytes_ - sample.bytes < bytes; };
    const auto after = std::ranges::partition_point(samples_, std::not_fn(is_within));
    return after == samples_.begin() ? Index{} : std::prev(after)->index;
}

Index SnapshotTaker::cheap_log_start() const {
    return std::max(samples_.front().index, start_of_last(cheap_log_bytes()));
}

// Nodes that apply one log would all take their snapshots at once, and no quorum would be free of that work.
// So each voter takes its first one early, by another share of the interval; the distances then stay.
std::uint64_t SnapshotTaker::head_start(const raft::Membership& membership, std::uint64_t interval) const {
    if (!in_step_with_) return 0;
    std::size_t disks = 0;
    std::size_t own_rank = 0;  // A node that is no voter counts as the first.
    std::size_t other_rank = 0;
    for (const NodeId voter : membership.voters) {
        if (voter == self_) own_rank = disks;
        if (voter == *in_step_with_) other_rank = disks;
        if (membership.witnesses.empty() || !raft::is_witness(membership, voter)) ++disks;
    }
    // If each commit needs all of these disks, snapshots in turn would slow the writes for twice as long.
    if (disks <= membership.voters.size() / 2 + 1) return 0;
    return interval / disks * ((disks + own_rank - other_rank) % disks);
}

bool SnapshotTaker::is_due(const Demand& demand, Index applied, const raft::Membership& membership,
                           const machine::Machine& machine) const {
    if (publishing_ != 0 || applied <= last_index_) return false;
    const bool is_wanted = demand.wanted > last_index_ && demand.wanted <= applied;
    if (is_wanted && !demand.last_is_fetched) return true;
    // A purge also replaces a snapshot that is being fetched, since that one has the erased values.
    if (demand.purged_through > last_index_ && demand.purged_through <= applied) return true;
    if (policy_.log_bytes_min == 0) return false;
    if (demand.disk.wants_early_snapshot) return true;
    const bool has_shrunk =
        last_bytes_ > shrinkage_min && last_bytes_ - shrinkage_min > 2 * machine.image_bytes_max();
    if (has_shrunk && !demand.last_is_fetched && !machine.has_release_backlog()) return true;
    const std::uint64_t limit = std::max(policy_.log_bytes_min, last_bytes_ / 100 * policy_.log_percent);
    const std::uint64_t grown = cost_ - cost_at_last_;
    if (grown < limit / membership.voters.size()) return false;  // No head start is so long.
    if (grown + head_start(membership, limit) < limit) return false;
    if (demand.last_is_fetched) sometimes(Sometimes::snapshot_put_off_while_fetched);
    return !demand.last_is_fetched || grown >= growth_while_fetched * limit;
}

// At full speed, compression takes half a core, and the writes of a busy machine pile up behind it. A lower
// priority does not prevent that. So a snapshot that nothing waits for is spread over the growth of the log.
bool SnapshotTaker::is_ahead_of_pace(Instant now, const Demand& demand,
                                     const machine::Machine& machine) const {
    if (walk_ == nullptr || walk_->has_all_parts || !demand.prefers_writes) return false;
    if (demand.wanted || demand.purged_through) return false;
    // The old log takes disk space until the end, and released values have to pass through the snapshot.
    if (!demand.disk.keeps_spares || machine.has_release_backlog()) return false;
    const auto milliseconds = static_cast<std::uint64_t>(to_milliseconds(now - walk_->began));
    return stored_bytes_ > paced_bytes_per_log_byte * (log_bytes_ - log_bytes_at_walk_) +
                               paced_bytes_per_millisecond * milliseconds;
}

// A snapshot must not take the space that the log needs.
bool SnapshotTaker::has_disk_space(const machine::Machine& machine, const Disk& disk,
                                   std::uint64_t free_min) {
    const std::uint64_t needed = free_bytes_for_snapshot(machine.image_bytes_max(), free_min);
    const bool was_blocked = std::exchange(lacked_bytes_, disk.usage().free_bytes < needed ? needed : 0) > 0;
    if (lacked_bytes_ > 0 && !was_blocked) {
        log_warn("no snapshot is taken, and the log grows: that would take " + std::to_string(needed >> 20) +
                 " MiB of free disk space");
    }
    return lacked_bytes_ == 0;
}

void SnapshotTaker::begin(Instant now, raft::EntryId applied, const raft::Membership& membership,
                          machine::Machine& machine, Disk& disk) {
    KV_CHECK(walk_ == nullptr && publishing_ == 0, "at most one snapshot is in progress");
    if (mutated(Mutant::snapshot_at_later_index_than_said) && applied.index.value > 1) --applied.index.value;
    const raft::SnapshotMeta meta{applied, membership, self_, draw_id()};
    const bool compresses = machine.level() >= machine::level_compression;
    const auto store = [this, &disk, compresses](wire::SnapshotChunk chunk) {
        has_overflowed_ = has_overflowed_ || disk.usage().chunk_bytes_waiting > queue_bytes_max_;
        if (has_overflowed_) return;
        stored_bytes_ += chunk.bytes.size();
        compresses ? disk.compress_and_store(std::move(chunk)) : disk.store(std::move(chunk));
    };
    stored_bytes_ = 0;
    walk_ = std::make_unique<Walk>(
        Walk{{.meta = meta}, wire::ImageWriter(meta.id, policy_.chunk_bytes, store), now});
    walk_->manifest.header = machine.begin_image(walk_->writer);
    cost_at_walk_ = cost_;
    log_bytes_at_walk_ = log_bytes_;
}

void SnapshotTaker::turn(Instant now, raft::EntryId applied, const raft::Membership& membership,
                         const Demand& demand, machine::Machine& machine, Disk& disk) {
    if (has_overflowed_) yield_to_memory(machine, disk);
    if (demand.disk.restarts_snapshot && walk_ != nullptr) {
        log_info(
            "a snapshot is abandoned, since the state has shrunk and the disk is short; a smaller one "
            "follows");
        abandon(machine, disk);
        return;
    }
    due_ = never;
    queue_bytes_max_ = demand.queue.abandon;
    if (walk_ == nullptr) {
        has_yielded_ = has_yielded_ && machine.has_release_backlog();
        if (has_yielded_) return;
        if (machine.unswept_through()) return;  // An image would have to finish the sweep at once.
        const bool knows_members = !membership.voters.empty();  // A node that joins learns them from the log.
        if (!knows_members || !is_due(demand, applied.index, membership, machine) ||
            !has_disk_space(machine, disk, demand.disk_free_min))
            return;
    }
    if (disk.usage().chunk_bytes_waiting > demand.queue.pause) {
        due_ = now + disk_pause;
        return;
    }
    if (is_ahead_of_pace(now, demand, machine)) {
        due_ = now + pace_pause;
        return;
    }
    // Only what writes force out can overflow the queue.
    queue_bytes_max_ = std::numeric_limits<std::uint64_t>::max();
    if (walk_ == nullptr) begin(now, applied, membership, machine, disk);
    if (!machine.continue_image(policy_.parts_per_turn)) {
        queue_bytes_max_ = demand.queue.abandon;
        due_ = now;
        return;
    }
    walk_->has_all_parts = true;
    if (machine.damage()) return abandon(machine, disk);
    if (demand.last_is_backed_up && demand.disk.keeps_spares && !demand.purged_through) {
        due_ = now + backup_pause;
        return;
    }
    // After a power cut, the history records its unsynced changes again from the snapshot and the log. This
    // snapshot lacks the compacted ones.
    if (walk_->manifest.header.compacted >= demand.history_end) {
        walk_->awaits_history_until = std::min(walk_->awaits_history_until, now + history_wait_max);
        due_ = now + history_pause;
        if (now < walk_->awaits_history_until) return;
        due_ = never;
    }
    walk_->writer.finish(walk_->manifest);
    publishing_ = walk_->manifest.meta.id;
    const Index last = walk_->manifest.meta.last.index;
    disk.publish(std::move(walk_->manifest), drop_through(last, demand));
    walk_.reset();
}

// The entries that the previous snapshot covered stay only for a follower that reads them.
Index SnapshotTaker::drop_through(Index last, const Demand& demand) const {
    if (demand.disk.is_short) return last;
    const std::optional<Index> needed_after = demand.disk.keeps_spares && demand.leader != nullptr
                                                  ? demand.leader->log_needed_after(cheap_log_start())
                                                  : std::nullopt;
    const Index usual = std::min(last, std::max(last_index_, start_of_last(policy_.log_bytes_kept)));
    if (!needed_after || *needed_after >= usual) return usual;
    sometimes(Sometimes::log_kept_for_reader);
    return *needed_after;
}

bool SnapshotTaker::published(const wire::SnapshotManifest& manifest) {
    publishing_ = 0;
    if (manifest.meta.last.index <= last_index_) return false;
    last_index_ = manifest.meta.last.index;
    last_bytes_ = manifest.bytes;
    cost_at_last_ = cost_at_walk_;
    log_bytes_at_last_ = log_bytes_at_walk_;
    in_step_with_.reset();
    return true;
}

void SnapshotTaker::unpublished(std::uint64_t snapshot) {
    sometimes(Sometimes::snapshot_without_room_given_up);
    if (publishing_ == snapshot) publishing_ = 0;
}

void SnapshotTaker::abandon(machine::Machine& machine, Disk& disk) {
    if (walk_ == nullptr) return;
    has_overflowed_ = false;
    machine.abandon_image();
    disk.discard(walk_->manifest.meta.id);
    walk_.reset();
    due_ = never;
}

void SnapshotTaker::yield_to_memory(machine::Machine& machine, Disk& disk) {
    if (walk_ == nullptr) return;
    sometimes(Sometimes::snapshot_yields_to_memory);
    log_info("a snapshot is abandoned, since it would hold on to released memory; another one follows");
    has_yielded_ = true;
    abandon(machine, disk);
}

void SnapshotTaker::superseded(const wire::SnapshotManifest& manifest, machine::Machine& machine,
                               Disk& disk) {
    if (walk_ != nullptr) sometimes(Sometimes::snapshot_superseded_while_taken);
    abandon(machine, disk);
    last_index_ = manifest.meta.last.index;
    last_bytes_ = manifest.bytes;
    cost_at_last_ = cost_;
    log_bytes_at_last_ = log_bytes_;
    in_step_with_ = manifest.meta.holder;
    samples_.assign(1, {last_index_, log_bytes_});
}

DiskLoad SnapshotTaker::disk_load() const {
    return {.snapshot_bytes = last_bytes_,
            .log_bytes = log_bytes_ - log_bytes_at_last_,
            .all_log_bytes = log_bytes_,
            .writing = walk_ != nullptr ? walk_->manifest.meta.id : publishing_,
            .stored_bytes = stored_bytes_};
}

std::uint64_t SnapshotTaker::draw_id() {
    std::uint64_t id = 0;
    while (id == 0)
        id = random_.next();
    return id;
}

}  // namespace kvbus::node
