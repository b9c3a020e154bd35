// Describes changes of links in as few sentences as possible. Pure.
#pragma once

#include <string>
#include <vector>

#include "recording/recording.h"

namespace kvbus::recording {

// Cut, clogged and reopened links get one sentence each.
[[nodiscard]] std::vector<std::string> link_sentences(const LinkChanges& changes);

}  // namespace kvbus::recording
