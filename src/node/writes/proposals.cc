#include "node/writes/proposals.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "wire/client_frames.h"
#include "wire/limits.h"

namespace kvbus::node {
namespace {

void move_to(std::vector<PendingWrite>& all, std::vector<PendingWrite>& some) {
    std::ranges::move(some, std::back_inserter(all));
    some.clear();
}

}  // namespace

void Proposals::add(const machine::Command& command, PendingWrite write, machine::ClusterTime time) {
    const bool fits = builder_.bytes() + wire::command_bytes_max(command) <= wire::limits::batch_bytes_max;
    const bool full = builder_.commands() >= wire::limits::batch_commands_max || (!fits && !builder_.empty());
    if (full) sometimes(Sometimes::batch_split_into_several_entries);
    if (mutated(Mutant::full_batch_of_an_earlier_time)) time = time_;
    if (full) seal(time);
    builder_.add(command);
    gathered_.push_back(std::move(write));
}

void Proposals::seal(machine::ClusterTime time) {
    KV_CHECK(gathered_.size() == builder_.commands(), "one pending write per command");
    time_ = std::max(time, time_);
    sealed_.push_back({{}, Blob::copy_of(builder_.finish(time_)), std::exchange(gathered_, {})});
    if (!sealed_.back().writes.empty()) backlog_bytes_ += sealed_.back().bytes.size();
    gathered_.reserve(sealed_.back().writes.size());  // The next batch is likely to be as large.
    builder_.clear();
}

void Proposals::add_time(machine::ClusterTime time) {
    if (empty()) seal(time);
}

void Proposals::limit_history(const machine::HistoryLimits& limits, machine::ClusterTime time) {
    if (!builder_.empty()) seal(time);
    builder_ = wire::BatchBuilder(limits, {}, memory_limits());
}

void Proposals::limit_memory(const machine::MemoryLimits& limits, machine::ClusterTime time) {
    if (limits == memory_limits()) return;
    if (!builder_.empty()) seal(time);
    builder_ = wire::BatchBuilder(builder_.history_limits(), {}, limits);
}

void Proposals::raise_level(machine::Level level, machine::ClusterTime time) {
    if (!builder_.empty()) seal(time);
    time_ = std::max(time, time_);
    wire::BatchBuilder raise(builder_.history_limits(), level, memory_limits());
    sealed_.push_back({{}, Blob::copy_of(raise.finish(time_)), {}});
}

void Proposals::propose(Instant now, raft::Core& core, machine::ClusterTime time) {
    if (!builder_.empty()) seal(time);
    while (!sealed_.empty()) {
        auto& batch = sealed_.front();
        const auto id = core.propose(now, {&batch.bytes, 1});
        if (!id.ok()) return;
        KV_CHECK(proposed_.empty() || proposed_.back().id.index < id->index);
        batch.id = *id;
        if (!batch.writes.empty()) backlog_bytes_ -= batch.bytes.size();
        batch.bytes = {};
        proposed_.push_back(std::move(batch));
        sealed_.pop_front();
    }
}

std::vector<PendingWrite> Proposals::take_applied(raft::EntryId id) {
    if (proposed_.empty() || proposed_.front().id != id) return {};
    auto writes = std::move(proposed_.front().writes);
    proposed_.pop_front();
    return writes;
}

// Entries that raise the level or carry the time have no writes, and stay.
std::vector<PendingWrite> Proposals::take_unproposed() {
    std::vector<PendingWrite> writes;
    std::deque<Batch> others;
    for (auto& batch : sealed_) {
        if (batch.writes.empty()) {
            others.push_back(std::move(batch));
        } else {
            move_to(writes, batch.writes);
        }
    }
    sealed_ = std::move(others);
    backlog_bytes_ = 0;
    move_to(writes, gathered_);
    builder_.clear();
    std::erase_if(writes, &PendingWrite::answered);
    return writes;
}

Proposals::Abandoned Proposals::abandon() {
    Abandoned abandoned{.unproposed = take_unproposed(), .proposed = {}};
    for (auto& batch : proposed_)
        move_to(abandoned.proposed, batch.writes);
    proposed_.clear();
    sealed_.clear();
    std::erase_if(abandoned.proposed, &PendingWrite::answered);
    if (mutated(Mutant::old_leaders_expiry_accepted)) return abandoned;
    // The time may be uncommitted. In a later term it would expire leases that other leaders have renewed.
    time_ = {};
    return abandoned;
}

std::vector<PendingWrite> Proposals::expire(Instant now) {
    std::vector<PendingWrite> expired;
    const auto sweep = [&](std::vector<PendingWrite>& writes) {
        for (auto& write : writes) {
            if (write.answered || write.deadline > now) continue;
            sometimes(Sometimes::write_expired_at_leader);
            expired.push_back(write);
            write.answered = true;
        }
    };
    for (auto& batch : proposed_)
        sweep(batch.writes);
    for (auto& batch : sealed_)
        sweep(batch.writes);
    sweep(gathered_);
    return expired;
}

}  // namespace kvbus::node
