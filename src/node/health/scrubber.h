// Paces the check of the stored records against their hashes (Machine::scrub). Owned by the loop thread.
//
// A pass takes 54 s, unless that would exceed the highest rate, which a state of about 1.1 GB reaches.
// A turn of the loop takes at most one short step. Waking an idle loop costs as much as a step, so such a
// loop sleeps until several steps are due.
#pragma once

#include "base/time.h"
#include "machine/machine.h"

namespace kvbus::node {

class Scrubber {
  public:
    explicit Scrubber(Instant now);

    void turn(Instant now, machine::Machine& machine);
    [[nodiscard]] Instant deadline() const { return deadline_; }

    // Each record was intact at some time since then.
    [[nodiscard]] Instant verified_as_of() const { return verified_as_of_; }
    // Works at the highest rate until verified_as_of() has reached `time`.
    void hurry(Instant time);

  private:
    Instant due_;
    Instant deadline_;
    Instant pass_began_;  // `never` between two passes.
    Instant verified_as_of_{};
    Instant wanted_as_of_{};
};

}  // namespace kvbus::node
