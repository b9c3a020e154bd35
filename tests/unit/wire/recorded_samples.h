// One of each request, reply, frame between nodes and stored record, as this release encodes it.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace kvbus::wire {

using RecordedSamples = std::vector<std::pair<std::string, std::string>>;  // name and bytes
[[nodiscard]] RecordedSamples recorded_samples();

}  // namespace kvbus::wire
