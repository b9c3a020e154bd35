// Changes of links in as few sentences as say them. A pure function.
#pragma once

#include <string>
#include <vector>

#include "recording/recording.h"

namespace kvbus::recording {

// One for the links that are cut, one for those that are clogged, one for those that are open again.
[[nodiscard]] std::vector<std::string> link_sentences(const LinkChanges& changes);

}  // namespace kvbus::recording
