#include "node/history/recorder.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "machine/migration/step.h"
#include "machine/past_ttl.h"

namespace kvbus::node {
namespace {

using machine::EventPosition;

// A value compresses against the others in its block, such as the object's earlier versions and its siblings.
// So blocks are as large as memory and disk allow. Each query reads a whole index, which therefore stays
// small.
constexpr std::uint64_t block_bytes_min = 512 << 10;
constexpr std::size_t index_bytes_max = 512 << 10;
constexpr std::size_t copied_bytes_per_part = 128 << 10;
constexpr std::uint64_t small_writes_per_part = 128;
constexpr std::size_t bytes_per_event = 64;  // Reading an event costs as much as copying so many bytes.
// A crash loses the times of the changes since the last block. The next start records the changes again.
constexpr Duration block_interval = std::chrono::seconds{5};
constexpr Duration copy_interval = std::chrono::milliseconds{50};
constexpr Duration stall_tolerance =
    std::chrono::seconds{1};  // Any burst fills the queue of blocks for a moment.
constexpr std::chrono::milliseconds time_span_max{100};
constexpr std::size_t waiting_time_spans_max = 8192;

Revision successor(Revision revision) {
    return Revision{revision.value + 1};
}

std::chrono::milliseconds previous_ttl_of(const machine::Event& event, const machine::Machine& machine) {
    if (!event.previous) return {};
    const auto ttl = machine.time_to_live(event.record.key, Revision{event.record.mod_revision.value - 1});
    // While no key has a TTL, an overwritten value counts as permanent unless it is known to have had one.
    const bool is_presumed_permanent = event.is_put && !machine.has_key_deadlines();
    return is_presumed_permanent && ttl != machine::ttl_ended ? std::chrono::milliseconds{} : ttl;
}

}  // namespace

HistoryRecorder::HistoryRecorder(HistoryStore& store, std::vector<std::string> unrecorded_prefixes,
                                 const machine::Machine& machine, std::uint64_t block_bytes_max)
    : store_(store),
      unrecorded_prefixes_(std::move(unrecorded_prefixes)),
      block_bytes_(std::max(block_bytes_min, std::min(block_bytes_max, store.block_bytes_max()))),
      noted_(machine.revision()) {
    // Revision 1 is the empty state, and has no change.
    skip_to(
        std::max(store.end_at_start() ? store.end_at_start() : successor(machine.compacted()), Revision{2}));
}

void HistoryRecorder::note_time(Instant now, Revision current, bool has_caught_up) {
    if (current == noted_) return;
    const Revision first = successor(std::exchange(noted_, current));
    if (!has_caught_up || current < first) return;
    const std::chrono::milliseconds time = store_.time_of_day(), step = steps_.take(now, time);
    if (!times_.empty() && successor(times_.back().last) == first && time >= times_.back().end &&
        time - times_.back().begin <= time_span_max && step.count() == 0) {
        times_.back().last = current;
        times_.back().end = time;
        return;
    }
    if (times_.size() == waiting_time_spans_max) times_.pop_front();
    times_.push_back({first, current, time, time, step});
}

void HistoryRecorder::turn(Instant now, machine::Machine& machine, bool pauses_at_revision) {
    if (is_behind(machine) && block_due_ == never) block_due_ = now + block_interval;
    const bool is_stalled = block_due_ != never && !store_.takes_block();
    // A saturated loop has few iterations, each with many writes. With one part in each, the recorder would
    // fall ever further behind, and would keep the loop busy long after the load.
    const Revision before = std::min(std::exchange(last_turn_, machine.revision()), machine.revision());
    const std::uint64_t parts = 1 + (machine.revision().value - before.value) / small_writes_per_part;
    for (std::uint64_t part = 0; part < parts && is_copy_due(now); ++part) {
        if (pauses_at_revision && submitted().offset == 0) break;
        copy(machine, pauses_at_revision);
        next_copy_ = is_behind(machine) && !machine.unswept_through() ? now : now + copy_interval;
        if (is_block_full() || now >= block_due_ || (pauses_at_revision && block_.end.offset == 0)) {
            submit();
            block_due_ = is_behind(machine) ? now + block_interval : never;
        }
    }
    // While the disk is behind, copies of compacted events would only add to the load.
    retains_until_ = is_stalled ? std::min(retains_until_, now + stall_tolerance) : never;
    machine.retain_unrecorded_events_from(now < retains_until_ ? block_.end : EventPosition::none());
    if (is_stalled) {
        deadline_ = now + copy_interval;
    } else {
        deadline_ = next_copy_ <= now && is_behind(machine) ? now : block_due_;
    }
}

bool HistoryRecorder::is_block_full() const {
    return block_.bytes() >= block_bytes_ || block_.events.size() >= index_bytes_max;
}

bool HistoryRecorder::is_copy_due(Instant now) const {
    return block_due_ != never && now >= std::min(next_copy_, block_due_) && store_.takes_block();
}

void HistoryRecorder::flush(machine::Machine& machine) {
    if (!store_.takes_block()) return;
    copy(machine);
    submit();
}

void HistoryRecorder::skip_all(const machine::Machine& machine) {
    block_ = {};
    skip_to(successor(machine.revision()));
}

// Copies one part of the MVCC history into the block, from the block's end on.
void HistoryRecorder::copy(machine::Machine& machine, bool stops_at_revision) {
    if (machine.damage()) return;
    if (is_in_progress(machine.migration().phase)) return skip_to(successor(machine.revision()));
    // A compaction has overtaken the recorder.
    if (block_.end < machine.first_held_event()) leave_gap_until(successor(machine.compacted()));
    if (!is_behind(machine)) return;

    const EventPosition from = block_.end;
    Part part{.stops_at_revision = stops_at_revision};
    bool has_seen_all = true;
    const auto visit_event = [&](const machine::Event& event) {
        if (copy_event(event, machine, part)) return true;
        has_seen_all = false;
        return false;
    };
    // The events of a range deletion exist only after its sweep, so a later part copies them.
    const auto stop_at_unswept = [&](const machine::Gap& unswept) {
        advance_to(unswept.revision, part);
        has_seen_all = false;
        return false;
    };
    machine.visit_held_events(from, visit_event, stop_at_unswept);
    // No further event follows, so the last revision is complete.
    if (has_seen_all) advance_to(successor(machine.revision()), part);

    // Damaged memory must not reach the disk, so all that is not submitted is dropped.
    machine.check_events(from, block_.end);
    if (machine.damage()) block_ = {.first = block_.first, .end = block_.first};
    if (part.gap_end) leave_gap_until(part.gap_end);
}

// Returns false if the part ends before this event.
bool HistoryRecorder::copy_event(const machine::Event& event, const machine::Machine& machine, Part& part) {
    advance_to(event.record.mod_revision, part);
    if (part.gap_end) return false;
    // The loop has other work to do.
    if (part.copied_bytes >= copied_bytes_per_part) return false;
    if (part.stops_at_revision && block_.end.offset == 0) return false;

    const std::size_t bytes_before = block_.bytes();
    if (is_recorded(event.record.key)) {
        // The event's values were dropped from memory, so the rest of its revision becomes a gap.
        if (!event.has_values) {
            part.gap_end = successor(block_.end.revision);
            return false;
        }
        block_.add(event, block_.end.offset, previous_ttl_of(event, machine));
    }
    ++block_.end.offset;
    part.copied_bytes += bytes_per_event + block_.bytes() - bytes_before;
    return true;
}

// Moves the block's end to `revision`, which has the next event, or else notes a gap before that revision.
void HistoryRecorder::advance_to(Revision revision, Part& part) {
    EventPosition& end = block_.end;
    // An event of a later revision proves that the begun one is complete.
    if (end.offset > 0 && revision > end.revision) end = EventPosition::after(end.revision);
    // Each revision has a change, so a revision without one was skipped by a restore or a migration.
    if (revision != end.revision) part.gap_end = revision;
}

bool HistoryRecorder::is_recorded(std::string_view key) const {
    return std::ranges::none_of(unrecorded_prefixes_,
                                [&](const std::string& prefix) { return key.starts_with(prefix); });
}

void HistoryRecorder::leave_gap_until(Revision revision) {
    if (EventPosition{revision} <= block_.end) return;
    skip_to(revision);
    store_.append(block_);
}

void HistoryRecorder::skip_to(Revision revision) {
    submit();
    block_.first = block_.end = std::max(EventPosition{revision}, block_.end);
    while (!times_.empty() && times_.front().last < revision)
        times_.pop_front();
}

void HistoryRecorder::submit() {
    if (block_.first == block_.end) return;
    KV_CHECK(block_.first < block_.end, "the end of a block never moves back");
    block_.preamble.unrecorded_prefixes = unrecorded_prefixes_;
    for (; !times_.empty() && times_.front().last < block_.end.revision; times_.pop_front())
        block_.preamble.times.push_back(times_.front());
    // A span is divided between blocks, so that the copy of a block has the times of all its revisions.
    if (!times_.empty() && times_.front().first < block_.end.revision) {
        wire::TimeSpan& rest = times_.front();
        block_.preamble.times.emplace_back(rest).last = Revision{block_.end.revision.value - 1};
        rest.first = block_.end.revision;
        rest.step = {};
    }
    wire::HistoryBlock next{.first = block_.end, .end = block_.end};
    // Under load the next block fills up too, and would be copied to fresh memory at each doubling.
    if (is_block_full()) {
        next.events.reserve(std::min(block_.events.size(), index_bytes_max) + copied_bytes_per_part);
        next.values.reserve(std::min<std::size_t>(block_.values.size(), block_bytes_) +
                            copied_bytes_per_part);
    }
    store_.append(std::exchange(block_, std::move(next)));
}

}  // namespace kvbus::node
