// What preload/clock.cc adds to the clocks of a process.
#pragma once

#include <cstdint>

namespace kvbus {

struct ClockFile {
    std::int64_t slept_seconds = 0;    // the machine was suspended: CLOCK_MONOTONIC does not count that
    std::int64_t stopped_seconds = 0;  // the process was
    std::int64_t set_seconds = 0;      // somebody set the time of day
};

}  // namespace kvbus
