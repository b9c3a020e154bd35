// A leader's one judgement of whether a member keeps up, catches up or has failed. The stand-in of a witness
// (stand_in.h), the pace of the writers and the promotion of learners all follow it. Only liveness depends on
// it. Owned by the leader's core, for one term.
//
// A member has *failed* if its process has died, if it is silent, or if its log stands still although it
// lacks entries. Being slow is no failure.
//
// A member that works is measured in *rounds* (thesis 4.2.1). A round ends when the member has stored what
// was committed at the start of the round. Invariant: a member of every commit quorum is never behind,
// however slow it is, because nothing commits without it. So a load alone cannot take a quorum's members out.
#pragma once

#include <cstdint>

#include "raft/types.h"

namespace kvbus::raft {

enum class Health : std::uint8_t {
    unknown,      // The first round under this leader is in progress.
    current,      // The last round took less than an election timeout.
    lagging,      // The member has what it missed, but is slower than the quorum.
    failed,       // See above.
    returning,    // The first round after a failure is in progress.
    catching_up,  // The first round, or one that needs a snapshot, is taking too long.
};

// Detects a log that stands still.
class StallTimer {
  public:
    void update(Instant now, bool lacks_entries) {
        if (!lacks_entries) since_ = never;
        if (lacks_entries && since_ == never) since_ = now;
    }
    void advanced() { since_ = never; }
    // The log has lacked entries without advancing since then; `never` if it lacks none.
    [[nodiscard]] Instant since() const { return since_; }

  private:
    Instant since_ = never;
};

class HealthTracker {
  public:
    struct Observation {
        Instant now;
        Index match;
        Index committed;
        bool has_failed = false;
        bool needs_snapshot = false;
    };
    void update(const Observation& seen, Duration round_max);
    [[nodiscard]] Health health() const { return health_; }

  private:
    Health health_ = Health::unknown;
    Index round_end_;  // Zero between rounds.
    Instant round_began_{};
};

}  // namespace kvbus::raft
