// Exports the state into member/snap/db at the moments when guides copy that file: when the member stops, and
// while it has no leader. Owned by the loop thread, which never waits for the disk while the node runs.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "base/queues/job_thread.h"
#include "launcher/directory/database_export.h"
#include "node/node.h"

namespace kvbus::launcher {

class Exporter {
  public:
    // `timeout` bounds the export of a stop. The election timeout is the longest one.
    Exporter(DatabaseExport& database, Duration timeout, Duration election_timeout);

    // Call it after each iteration of the node. Returns when it must be called again.
    [[nodiscard]] Instant turn(Instant now, node::Node& node);
    // Says why a stop would not export, or is empty.
    [[nodiscard]] const std::string& warning() const { return warning_; }

    // After an error the file is a placeholder. Errors: unsupported, unavailable, timeout, no_space, io.
    [[nodiscard]] Result<void> export_final_state(std::optional<node::FinalState> state);

  private:
    struct Attempt;

    void update_forecast(Instant now, const machine::Machine& machine);
    void measure_disk();

    [[nodiscard]] Instant export_without_leader(Instant now, node::Node& node);
    void begin(Instant now, node::Node& node);
    [[nodiscard]] Instant advance(Instant now, node::Node& node);
    void write_piece(Attempt& attempt, const wire::DatabasePiece& piece);
    void withdraw(node::Node& node);

    [[nodiscard]] Result<void> write(node::FinalState& state);

    DatabaseExport& database_;
    const Duration timeout_;
    const Duration delay_;  // An export begins after this time without a leader or an election.

    Instant next_check_ = at_once;
    std::uint64_t checked_hash_ = 0;  // The state had it at the last check.
    Instant next_measurement_ = at_once;
    Duration measurement_interval_ = std::chrono::seconds{30};  // A slow disk may only have been busy.
    std::string warning_;

    Term term_;
    Instant begins_at_ = never;
    std::shared_ptr<Attempt> attempt_;

    // State shared with the jobs.
    std::atomic<double> disk_rate_ = 0;  // Best measurement in bytes a second, or 0.
    std::atomic<std::uint64_t> free_bytes_ = UINT64_MAX;
    std::atomic<bool> is_stopping_ = false;
    JobThread jobs_{"export"};
};

}  // namespace kvbus::launcher
