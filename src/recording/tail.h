// The end of a recording that is too long to watch. A pure function.
#pragma once

#include <cstddef>

#include "recording/recording.h"

namespace kvbus::recording {

inline constexpr std::size_t events_max = 60'000;

// Keeps the last `count` events, and drops earlier sentences. The earlier state of the nodes and links comes
// first, at Recording::begin.
void keep_tail(Recording& recording, std::size_t count = events_max);

}  // namespace kvbus::recording
