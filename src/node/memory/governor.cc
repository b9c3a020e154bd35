#include "node/memory/governor.h"

#include <algorithm>
#include <utility>

#include "machine/retention/held_ranges.h"
#include "machine/views/pins.h"

namespace kvbus::node {
namespace {

constexpr std::uint64_t defragment_step_bytes = 256 << 10;
constexpr Duration measurement_interval_min = std::chrono::milliseconds{5};
constexpr Duration measurement_interval_max = std::chrono::milliseconds{100};
constexpr Duration idle_measurement_interval = std::chrono::seconds{1};
constexpr Duration exhaustion_grace = std::chrono::seconds{1};  // The earlier stages need time to work.
// Buffers yield before history does. etcd's API needs 2 s to tell that a client has stopped reading.
constexpr Duration history_grace = std::chrono::seconds{3};
constexpr std::uint64_t no_quota_copies_max = 1 << 30;
constexpr std::uint64_t recovery_share = 16;        // Writes resume once 1/16 of the headroom is free.
constexpr std::uint64_t history_min_divisor = 32;   // Paged reads and watch failovers need some history.
constexpr std::uint64_t quota_margin_divisor = 10;  // History alone must not raise or sustain the alarm.

}  // namespace

machine::MemoryLimits memory_limits_for(const Config& config, std::uint64_t state_bytes_max) {
    return {.history_age_min = config.history_age_min,
            .state_bytes_max = state_bytes_max,
            .history_bytes_min = state_bytes_max / history_min_divisor,
            .saved_replies_bytes_max = config.memory.saved_replies};
}

bool MemoryGovernor::turn(Instant now) {
    // Holes close faster than writes allocate, even when the holes are of another size.
    const std::uint64_t bytes = defragment_step_bytes + 2 * std::exchange(applied_bytes_, 0);
    if (should_defragment()) {
        reads_.on_values_moved();
        replica_.machine.defragment(bytes);
    }
    const bool is_due = now >= next_measurement_;
    if (is_due) measure(now);
    if (is_due || replica_.machine.held_bytes() > 0 || needs_many_copies()) limit_copies();
    return is_due;
}

// Copies of compacted records take the place of history, so a large reply may borrow the unused quota.
void MemoryGovernor::limit_copies() {
    machine::Machine& machine = replica_.machine;
    const std::uint64_t quota = config_.memory_limit_bytes, cache = config_.memory.watch_cache;
    const std::uint64_t unused = quota - std::min(quota, machine.memory_bytes());
    const std::uint64_t borrowed = quota == 0 ? no_quota_copies_max : unused;
    // Nothing is borrowed while memory is so short that history is dropped.
    const std::uint64_t for_replies = pressure_ >= Pressure::drops_history ? cache / 2 : cache + borrowed;
    machine.holds().limit(for_replies);
    machine.pins().limit(for_replies - machine.holds().bytes());
    const std::uint64_t usual = pressure_ >= Pressure::shrinks_caches
                                    ? cache / 2
                                    : std::min(cache + unused, MemoryBudget{}.watch_cache);
    // The recorder may copy what the release has freed. Under a lasting load, more would defeat the bounds of
    // the MVCC history. A copy has two values, each of which the history had held once.
    const std::uint64_t state_bytes = machine.memory_bytes();
    state_bytes_before_release_ =
        machine.has_compacted_unrecorded_events() ? std::max(state_bytes_before_release_, state_bytes) : 0;
    const std::uint64_t released = std::max(state_bytes_before_release_, state_bytes) - state_bytes;
    const std::uint64_t most = std::max(usual, for_replies - machine.held_bytes());
    machine.limit_retained_events(
        reads_.watches().has_split_revision() ? most : std::min(most, usual + 2 * released));
}

// A watch or the recorder is in the middle of what a compaction releases, and would be overtaken.
bool MemoryGovernor::needs_many_copies() const {
    return reads_.watches().has_split_revision() || replica_.machine.has_compacted_unrecorded_events();
}

// A range that is read in parts would have to start again, so it gets some grace.
bool MemoryGovernor::should_defragment() const {
    if (!waiting_.empty()) return replica_.machine.hole_bytes() > 0;
    return replica_.machine.hole_bytes() > config_.memory.holes * (reads_.holds_records() ? 2 : 1);
}

void MemoryGovernor::measure(Instant now) {
    const MemoryBudget& budget = config_.memory;
    const std::uint64_t state = replica_.machine.memory_bytes();
    const std::uint64_t resident =
        config_.process_memory
            ? config_.process_memory->measure(state + replica_.core.log_bytes(), pressure_ != Pressure::none)
            : 0;
    pressure_ = pressure_at(now, resident);
    short_since_ = pressure_ >= Pressure::drops_history ? std::min(short_since_, now) : never;
    history_yields_ = short_since_ != never && (now - short_since_ >= history_grace || is_filled_by_state() ||
                                                exhausted_since_ <= now - exhaustion_grace / 2);
    const std::uint64_t target = budget.ceiling - budget.headroom / 4;
    state_that_fits_ = state - std::min(state, resident - std::min(resident, target));

    const bool shrinks = pressure_ >= Pressure::shrinks_caches;
    replica_.core.set_log_window(config_.raft.log_window_bytes / (shrinks ? 4 : 1));
    ports_.replies.conserve_memory(shrinks);
    answers_.throttle(pressure_ >= Pressure::slows_writers);
    const Alarms::Exhaustion exhaustion{resident, budget.ceiling - budget.headroom / recovery_share};
    alarms_.set_exhausted(pressure_ == Pressure::rejects_writes ? std::optional(exhaustion) : std::nullopt);
    warn_of_early_compaction(now);

    // A process grows by less than a byte in a nanosecond.
    const Duration until_full(static_cast<Duration::rep>(target - std::min(target, resident)));
    next_measurement_ = now + (budget.ceiling == 0 ? measurement_interval_max
                                                   : std::clamp(until_full / 4, measurement_interval_min,
                                                                measurement_interval_max));
}

void MemoryGovernor::warn_of_early_compaction(Instant now) {
    const Revision through = replica_.machine.compacted_early();
    if (through <= warned_through_ || !early_compaction_gate_.pass(now)) return;
    warned_through_ = through;
    log_warn("member " + config_.name + ": for lack of memory, the history is compacted through revision " +
             std::to_string(through.value) +
             ", which is younger than --history-min-age; watches and paged reads may have to start again. "
             "Raise --memory-limit on all members (kvbus-etcd: also --quota-backend-bytes)");
}

// With a quota close to the budget, the state itself fills the process, and waiting only lets it grow.
bool MemoryGovernor::is_filled_by_state() const {
    return replica_.machine.memory_bytes() + config_.memory.headroom / 2 > config_.memory.ceiling;
}

Pressure MemoryGovernor::pressure_at(Instant now, std::uint64_t resident) {
    const MemoryBudget& budget = config_.memory;
    if (budget.ceiling == 0) return Pressure::none;
    const std::uint64_t left = budget.ceiling - std::min(budget.ceiling, resident);
    const bool is_exhausted =
        left <= (pressure_ == Pressure::rejects_writes ? budget.headroom / recovery_share : 0);
    exhausted_since_ = is_exhausted ? std::min(exhausted_since_, now) : never;
    if (is_exhausted && (is_filled_by_state() || now - exhausted_since_ >= exhaustion_grace))
        return Pressure::rejects_writes;
    if (left > budget.headroom * 3 / 8) return Pressure::none;
    if (left > budget.headroom / 4 || pressure_ == Pressure::none) return Pressure::shrinks_caches;
    return left > budget.headroom / 8 ? Pressure::drops_history : Pressure::slows_writers;
}

std::uint64_t MemoryGovernor::state_bytes_max(bool is_catching_up) const {
    const std::uint64_t quota = config_.memory_limit_bytes, by_quota = quota - quota / quota_margin_divisor;
    if (!history_yields_ || is_catching_up) return by_quota;
    return std::min(by_quota, state_that_fits_ + 1);
}

bool MemoryGovernor::should_sweep() const {
    const machine::Machine& machine = replica_.machine;
    if (!machine.unswept_through()) return false;
    const bool is_near_quota =
        config_.memory_limit_bytes > 0 && machine.memory_bytes() > config_.memory_limit_bytes / 2;
    return !is_near_quota || !machine.has_release_backlog();
}

void MemoryGovernor::serve_defragment(Requester requester, Instant deadline) {
    if (answers_.admit_request(requester, 0)) waiting_.push_back({std::move(requester), deadline});
}

std::vector<Requester> MemoryGovernor::take_defragmented(Instant now) {
    std::vector<Requester> done;
    if (waiting_.empty()) return done;
    const bool awaits_entries = replica_.role.leader && replica_.machine.has_release_backlog();
    const bool is_done = !awaits_entries && replica_.machine.hole_bytes() == 0;
    if (is_done && config_.process_memory) config_.process_memory->return_freed();
    std::erase_if(waiting_, [&](const Waiting& request) {
        if (is_done) {
            answers_.release(request.requester, request.bytes);
            done.push_back(request.requester);
        } else if (now >= request.deadline) {
            answers_.fail(
                request, Code::timeout,
                "the member is still releasing memory, and continues; ask again to wait for the end");
        }
        return is_done || now >= request.deadline;
    });
    return done;
}

Instant MemoryGovernor::deadline() const {
    if (should_defragment()) return at_once;
    Instant next = never;
    if (config_.process_memory)
        next = next_measurement_ +
               (pressure_ == Pressure::none ? idle_measurement_interval : measurement_interval_max);
    for (const Waiting& request : waiting_)
        next = std::min(next, request.deadline);
    return next;
}

void MemoryGovernor::add_figures(wire::NodeStatus& status) const {
    const machine::Machine& machine = replica_.machine;
    status.memory_budget_bytes = config_.memory.total;
    status.memory_pressure = static_cast<std::uint64_t>(pressure_);
    status.saved_replies_bytes = machine.saved_reply_bytes();
    status.fragmented_bytes = machine.hole_bytes();
    status.log_cache_bytes = replica_.core.log_bytes();
    status.watch_cache_bytes = machine.retained_event_bytes() + machine.held_bytes();
    status.snapshot_queue_bytes = ports_.disk.usage().chunk_bytes_waiting;
    status.network_buffer_bytes = answers_.bytes_in_flight() + ports_.replies.buffered_bytes();
}

}  // namespace kvbus::node
