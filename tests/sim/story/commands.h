// What kvsim does with stories: --trace, --hunt, and the mutants as JSON. kvlab starts these for its page.
// Results go to stdout. All throw BadInput.
#pragma once

#include <string>

#include "sim/options.h"
#include "sim/story/story.h"

namespace kvbus::sim {

// The told story of a file, or of stdin for "-". `mutant` takes the place of its own, unless it is empty.
[[nodiscard]] Story read_story(const std::string& file, const std::string& mutant);

[[nodiscard]] ExitStatus print_trace(const Story& told, bool as_json);
// Prints how far it is as comments, and then the story.
[[nodiscard]] ExitStatus print_hunt(const Options& options);
// With the rule that each breaks, and the place in the code that keeps it.
[[nodiscard]] std::string mutants_json();

}  // namespace kvbus::sim
