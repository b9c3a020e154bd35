// Paces the check of the stored records against their hashes (Machine::scrub). Owned by the loop thread.
//
// A pass takes `pass_time`, unless that would exceed the highest rate, which a state of about 1.2 GB reaches.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "base/time.h"
#include "machine/machine.h"

namespace kvbus::node {

class Scrubber {
  public:
    explicit Scrubber(Instant now) : due_(now + interval_max), pass_began_(now) {}

    void turn(Instant now, machine::Machine& machine) {
        if (now < due_) return;
        if (pass_began_ == never) pass_began_ = now;
        if (machine.scrub(step_bytes)) verified_as_of_ = std::exchange(pass_began_, never);
        const auto steps = static_cast<std::int64_t>(machine.memory_bytes() / step_bytes + 1);
        const bool is_urgent = verified_as_of_ < wanted_as_of_;
        due_ = now + (is_urgent ? interval_min : std::clamp(pass_time / steps, interval_min, interval_max));
    }
    [[nodiscard]] Instant deadline() const { return due_; }

    // Each record was intact at some time since then.
    [[nodiscard]] Instant verified_as_of() const { return verified_as_of_; }
    // Works at the highest rate until verified_as_of() has reached `time`.
    void hurry(Instant time) {
        if (std::exchange(wanted_as_of_, time) != time) due_ = at_once;
    }

  private:
    static constexpr Duration pass_time = std::chrono::seconds{40};
    static constexpr std::uint64_t step_bytes = 512 << 10;  // A step takes about 0.2 ms.
    static constexpr Duration interval_min = std::chrono::milliseconds{17};
    static constexpr Duration interval_max = std::chrono::seconds{5};

    Instant due_;
    Instant pass_began_;  // It is `never` between two passes.
    Instant verified_as_of_{};
    Instant wanted_as_of_{};
};

}  // namespace kvbus::node
