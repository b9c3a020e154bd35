// Decides when a member that was told to stop may end. Owned by the loop thread.
//
// A follower ends at once. A leader transfers its leadership, and waits a bounded time for a successor that
// is catching up. Without a successor it releases the witness. Either way the members that stay, or that
// start first later on, lack nothing that the stop itself has caused.
#pragma once

#include <cstdint>

#include "node/membership/members.h"
#include "node/node.h"
#include "node/replica.h"

namespace kvbus::node {

class CleanStop {
  public:
    CleanStop(const Config& config, Replica& replica, const Members& members)
        : config_(config), replica_(replica), members_(members) {}

    void begin(Instant now);  // A second call ends all waiting.
    void turn(Instant now);
    [[nodiscard]] bool is_complete() const { return phase_ == Phase::complete; }
    [[nodiscard]] Instant deadline() const { return phase_ends_; }

  private:
    enum class Phase : std::uint8_t {
        running,
        campaigning,   // The former leader has stepped down for this member, so the election must end.
        choosing,      // Leading, while no other member is near enough to take over.
        transferring,  // The successor gets the rest of the log, and is elected.
        following,     // The new leader commits its first entries, which this member must not miss.
        lingering,     // The new leader takes over the leases right after those entries.
        releasing,     // The witness stores a record without holders.
        complete,
    };
    // Replica::role lags behind the core until the end of an iteration.
    [[nodiscard]] bool leads() const { return replica_.core.role().kind == raft::RoleKind::leader; }
    [[nodiscard]] bool campaigns() const { return replica_.core.role().kind == raft::RoleKind::candidate; }
    [[nodiscard]] Phase next_phase(Instant now);
    [[nodiscard]] Phase choose_successor(Instant now);
    [[nodiscard]] Phase watch_transfer(Instant now) const;
    [[nodiscard]] bool has_first_entries_of_leader() const;
    [[nodiscard]] bool hears_witness() const;
    [[nodiscard]] Instant end_of(Phase phase, Instant now) const;

    const Config& config_;
    Replica& replica_;
    const Members& members_;

    Phase phase_ = Phase::running;
    Instant phase_ends_ = never;
    Instant began_{};
    NodeId successor_;
    Index last_led_;  // The log ended here when this member last led.
};

}  // namespace kvbus::node
