// The kvbus cluster that receives the data. One thread, and one step in flight.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include <kvbus/client.h>

#include "machine/migration/step.h"
#include "wire/node_status.h"

namespace kvbus::migration {

// Marks an error of the client library as one of kvbus.
[[nodiscard]] Error as_kvbus_error(Error error);

// Returns whether a retry may succeed without an operator's help.
[[nodiscard]] bool is_transient(const Error& error);

// Errors are those of the client library and of machine/migration/migration.h.
class Target {
  public:
    explicit Target(const ClientOptions& options) : client_(options), options_(options) {}

    [[nodiscard]] Client& client() { return client_; }
    // Returns the status of a node that has all acknowledged writes.
    [[nodiscard]] Result<wire::NodeStatus> status();
    [[nodiscard]] std::size_t value_bytes_max() const { return value_bytes_max_; }  // status() sets it.

    // Starts a new run, after which the steps of earlier runs are refused.
    [[nodiscard]] Result<void> begin(std::uint64_t source);
    [[nodiscard]] std::uint64_t run() const { return run_; }
    [[nodiscard]] Revision revision() const { return revision_; }  // Each step updates it.

    // Each takes as many steps as its argument needs. The events of a revision may be spread over calls.
    [[nodiscard]] Result<void> load(std::span<const machine::Record> records, Revision compacted);
    [[nodiscard]] Result<void> replay(std::span<const machine::Record> events);
    [[nodiscard]] Result<void> set_leases(std::span<const machine::MigratedLease> leases);

    [[nodiscard]] Result<void> verify();
    // Revokes a verification. Like any step, it fails once another run has taken over.
    [[nodiscard]] Result<void> keep_following();
    // Without begin(), it finishes what an earlier run has verified.
    [[nodiscard]] Result<void> finish(std::uint64_t source);

  private:
    [[nodiscard]] Result<void> send(machine::MigrationStep step);
    [[nodiscard]] std::size_t count_for_one_step(std::span<const machine::Record> records) const;

    Client client_;
    ClientOptions options_;
    std::size_t value_bytes_max_ = 0;
    std::uint64_t source_ = 0;
    std::uint64_t run_ = 0;
    bool may_be_open_ = false;  // after finish(), whatever its result
    Revision revision_;
    Revision last_event_;            // Revision of the last event that this run has replayed.
    std::uint64_t last_events_ = 0;  // Number of replayed events of that revision.
};

}  // namespace kvbus::migration
