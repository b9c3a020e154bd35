// Keeps a member within its MemoryBudget: measures the process, defragments values, and responds to pressure.
// Replicated state changes only when the leader logs state_bytes_max(). Owned by the loop thread.
#pragma once

#include <cstdint>
#include <vector>

#include "base/log.h"
#include "node/answers.h"
#include "node/health/alarms.h"
#include "node/node.h"
#include "node/reads/reads.h"
#include "node/replica.h"

namespace kvbus::node {

// Each stage includes those before it.
enum class Pressure : std::uint8_t { none, shrinks_caches, drops_history, slows_writers, rejects_writes };

class MemoryGovernor {
  public:
    MemoryGovernor(const Config& config, Replica& replica, const Ports& ports, Alarms& alarms, Reads& reads,
                   Answers& answers)
        : config_(config),
          replica_(replica),
          ports_(ports),
          alarms_(alarms),
          reads_(reads),
          answers_(answers) {}

    void applied(const raft::Entry& entry) { applied_bytes_ += entry.data.size(); }
    [[nodiscard]] bool turn(Instant now);  // Returns true if state_bytes_max() may have changed.
    [[nodiscard]] Instant deadline() const;

    void serve_defragment(Requester requester, Instant deadline);
    // Returns the completed requests, which the caller answers.
    [[nodiscard]] std::vector<Requester> take_defragmented(Instant now);

    // The size of the state above which this node needs history to be compacted; 0: no limit.
    [[nodiscard]] std::uint64_t state_bytes_max(bool is_catching_up) const;
    // A sweep allocates a tombstone for each deleted key, so near the quota it waits for their release.
    [[nodiscard]] bool should_sweep() const;
    void add_figures(wire::NodeStatus& status) const;
    [[nodiscard]] Pressure pressure() const { return pressure_; }

  private:
    struct Waiting {
        Requester requester;
        Instant deadline;
        std::size_t bytes = 0;
    };

    void measure(Instant now);
    void limit_copies();
    [[nodiscard]] bool needs_many_copies() const;
    [[nodiscard]] bool is_filled_by_state() const;
    void warn_of_early_compaction(Instant now);
    [[nodiscard]] Pressure pressure_at(Instant now, std::uint64_t resident);
    [[nodiscard]] bool should_defragment() const;

    const Config& config_;
    Replica& replica_;
    const Ports& ports_;
    Alarms& alarms_;
    Reads& reads_;
    Answers& answers_;
    Pressure pressure_ = Pressure::none;
    std::uint64_t state_that_fits_ = 0;  // Applies while `history_yields_`.
    std::uint64_t applied_bytes_ = 0;    // Reset in each iteration.
    Instant next_measurement_{};
    Instant short_since_ = never;  // The pressure has been at least drops_history since then.
    bool history_yields_ = false;
    Instant exhausted_since_ = never;
    std::vector<Waiting> waiting_;
    Revision warned_through_;
    LogGate early_compaction_gate_{std::chrono::minutes{1}};
    std::uint64_t state_bytes_before_release_ = 0;  // 0 unless the recorder is behind a compaction.
};

// Returns the limits that a leader logs. `state_bytes_max` is the lowest of all members.
[[nodiscard]] machine::MemoryLimits memory_limits_for(const Config& config, std::uint64_t state_bytes_max);

}  // namespace kvbus::node
