// The start times of one connection's operations in an open loop. No clock, no lock.
//
// Operation N of a load is due N / rate seconds after the start, whatever became of the earlier ones. A
// latency that counts from the due time includes the wait behind a stall, so there is no coordinated
// omission.
#pragma once

#include <cstdint>

#include "base/time.h"

namespace kvbus::bench {

class Schedule {
  public:
    // The connections take turns. `rate` is per second, over all of them; from 1 to 1e9.
    Schedule(Instant start, std::uint64_t rate, std::uint32_t connection, std::uint32_t connections);

    [[nodiscard]] Instant due() const;  // of the next operation
    void advance() { number_ += connections_; }

    // Never before due(). Operations that are less than a tick apart leave together at the end of the tick,
    // since a wake-up for each would cost more than the operation.
    [[nodiscard]] Instant send_time(Duration tick) const;

  private:
    [[nodiscard]] Duration offset_of(std::uint64_t number) const;

    Instant start_;
    std::uint64_t rate_;
    std::uint64_t number_;
    std::uint32_t connections_;
};

}  // namespace kvbus::bench
