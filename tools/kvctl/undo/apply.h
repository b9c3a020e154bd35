// Writes the plan of a revert. One thread.
#pragma once

#include <functional>

#include "kvctl/undo/plan.h"

namespace kvbus::kvctl {

// Assumes the servers' default limits.
[[nodiscard]] bool fits_one_transaction(const RevertPlan& plan);

// Takes as many transactions as it needs, and reports the number of changes that are written after each.
// `written` returns whether to go on. Each is applied only if its keys, and its part of the guarded range,
// have not changed since the plan. Each object is a transaction, which tolerates writes of its other fields.
// Errors: compare_failed, which names a key if it can; closed (`written` returned false); those of the
// client.
[[nodiscard]] Result<Revision> apply_revert(Client& client, const RevertPlan& plan,
                                            const std::function<bool(std::size_t changes)>& written);

}  // namespace kvbus::kvctl
