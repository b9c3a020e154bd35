// Omits the objects of a plan for which the garbage collector would delete more than the plan shows. One
// thread.
#pragma once

#include <kvbus/client.h>

#include "kvctl/undo/plan.h"

namespace kvbus::kvctl::kubernetes {

// Keeps each object that has adopted an older one, which would be deleted with it.
[[nodiscard]] Result<void> omit_adopters(Client& client, RevertPlan& plan);
// Restores no object whose owners neither exist nor are restored.
[[nodiscard]] Result<void> omit_ownerless(Client& client, RevertPlan& plan);

}  // namespace kvbus::kvctl::kubernetes
