// How a machine releases history and saved replies, from level_memory_limits on. All replicas must decide
// alike, so a change of any constant here needs a new level.
#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "machine/machine_state.h"

namespace kvbus::machine {
namespace {

constexpr std::size_t events_per_release_step = 4;
// One entry releases this much of a backlog, in about a millisecond.
constexpr std::size_t release_steps_per_entry = 512;
constexpr std::uint64_t release_bytes_per_entry = 4 << 20;
constexpr std::uint64_t large_delete_keys = 1024;
constexpr std::uint64_t large_delete_bytes = 32 << 20;
// While saved replies exceed their limit.
constexpr std::uint64_t small_answer_bytes = 16 << 10;
constexpr Duration large_answer_idle_max = std::chrono::seconds{2};
constexpr Duration answer_scan_interval = std::chrono::seconds{1};

}  // namespace

// Returns the oldest revision if a byte limit requires its compaction, or else zero.
inline Revision Machine::State::excess_revision(const HistoryLimits& history,
                                                const MemoryLimits& memory) const {
    const Keys& keys = contents.keys;
    if (keys.history_bytes() > history.bytes_max) {
        const Revision oldest = keys.oldest_event();
        if (memory.history_age_min == Duration::zero() || oldest <= history_bounds.aged()) return oldest;
    }
    if (memory.state_bytes_max == 0 || keys.history_bytes() <= memory.history_bytes_min) return {};
    std::uint64_t bytes = sizes().memory_bytes;
    if (mutated(Mutant::compaction_by_local_memory)) bytes += keys.hole_bytes();
    if (bytes <= memory.state_bytes_max) return {};
    sometimes(Sometimes::history_yields_to_memory);
    return keys.oldest_event();
}

// Returns false if nothing is left to release.
inline bool Machine::State::release_step() {
    Keys& keys = contents.keys;
    if (!keys.has_compacted_events()) {
        const Revision oldest = excess_revision(history_bounds.limits(), memory_limits);
        if (!oldest) return false;
        if (memory_limits.history_age_min > Duration::zero() && oldest > history_bounds.aged())
            compacted_early = oldest;
        keys.compact(oldest);
    }
    keys.release_some(events_per_release_step);
    return true;
}

// Releases at least what the command has added. A large delete adds little memory but much history, and
// leaves that to later entries.
void Machine::State::release_for_command(const Sizes& before) {
    history_bounds.enforce_revisions(contents.keys, contents.revision);
    while (release_step()) {
        const Sizes now = sizes();
        if (now.history_bytes <= before.history_bytes && now.memory_bytes <= before.memory_bytes) return;
        if (now.keys + large_delete_keys < before.keys ||
            now.history_bytes > before.history_bytes + large_delete_bytes)
            return;
    }
}

void Machine::State::release_for_entry(ClusterTime before) {
    if (has_excess_replies(memory_limits) &&
        before / answer_scan_interval != contents.time / answer_scan_interval)
        sessions.drop_large_answers(contents.time - large_answer_idle_max);
    history_bounds.enforce_revisions(contents.keys, contents.revision);
    update_retention();
    const std::uint64_t bytes = contents.keys.history_bytes();
    for (std::size_t step = 0; step < release_steps_per_entry && release_step(); ++step)
        if (bytes - contents.keys.history_bytes() >= release_bytes_per_entry) return;
}

// A write whose answer would be large is not applied, and its client tries again.
Outcome Machine::State::write_with_small_answer(Session& session, const Command& command) {
    const std::uint64_t usual = std::exchange(limits.answer_bytes_max, small_answer_bytes);
    Outcome outcome = write(command);
    limits.answer_bytes_max = usual;
    if (outcome.code == Code::too_large && answers_records(command.operation))
        return refuse(Code::overloaded);
    session.keep(command.sequence, outcome);
    return outcome;
}

void Machine::limit_memory(const MemoryLimits& limits) {
    if (level() >= level_memory_limits) state_->memory_limits = limits;
}

bool Machine::has_release_backlog() const {
    return level() >= level_memory_limits &&
           (state_->contents.keys.has_compacted_events() ||
            state_->excess_revision(state_->history_bounds.limits(), state_->memory_limits));
}

Revision Machine::compacted_early() const {
    return state_->compacted_early;
}

ClusterTime Machine::next_release(const HistoryLimits& history, const MemoryLimits& memory) const {
    if (level() < level_memory_limits) return ClusterTime::max();
    const Keys& keys = state_->contents.keys;
    const bool has_excess_revisions =
        history.revisions_max > 0 && revision().value - compacted().value > history.revisions_max;
    if (has_excess_revisions || keys.has_compacted_events() || state_->excess_revision(history, memory))
        return time();
    if (state_->has_excess_replies(memory)) return time() + answer_scan_interval;

    // History that ages while the cluster is idle goes in a few steps.
    constexpr int steps = 16;
    ClusterTime next = ClusterTime::max();
    if (history.age_max > Duration::zero()) next = time() + history.age_max / steps;
    if (keys.history_bytes() > history.bytes_max)
        next = std::min(next, time() + memory.history_age_min / steps);
    return next == ClusterTime::max() || keys.oldest_event() ? next : ClusterTime::max();
}

}  // namespace kvbus::machine
