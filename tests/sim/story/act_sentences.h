// Sentences for what is done to a cluster without showing on a node or a link at once. Pure functions; the
// text is empty where the events say it all.
#pragma once

#include <string>

#include <kvbus/members.h>

#include "sim/act.h"
#include "sim/plan.h"

namespace kvbus::sim {

[[nodiscard]] std::string sentence_of(const Act& act);
[[nodiscard]] std::string sentence_of(FaultKind kind);
[[nodiscard]] std::string sentence_of(const MemberChange& change);

}  // namespace kvbus::sim
