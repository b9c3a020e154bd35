// Makes a told story of a written one. It tries seed after seed, so that a change of the code that shifts the
// dice breaks no story. Called from a process with one thread.
#pragma once

#include <cstdint>

#include <kvbus/error.h>

#include "sim/story/story.h"

namespace kvbus::sim {

inline constexpr std::uint64_t seeds_to_tell = 200;

// From the story's own seed on. A story that `fails` is told by a seed that ends in that finding. A told
// story is returned as it is. Errors: malformed; timeout, with the lines that the seeds did not get past.
[[nodiscard]] Result<Story> tell(Story story);

}  // namespace kvbus::sim
