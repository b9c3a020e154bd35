// Plays the script of a written story with one seed, and notes when each act and each step came. One thread;
// the mutant of the story must be at work.
#pragma once

#include <string>

#include <kvbus/error.h>

#include "sim/story/story.h"

namespace kvbus::sim {

struct PlayedScript {
    Story told;
    std::string finding;  // words of the finding that the script expects; empty: none
};

// A finding of the checker ends the told story, unless the script was to go on to another one.
// Errors: malformed, for a line that makes no sense; timeout, when this seed does not tell the story.
[[nodiscard]] Result<PlayedScript> play_script(const Story& written);

}  // namespace kvbus::sim
