// Compares the present keys with earlier ones, to plan a revert. Writes nothing. One thread.
#pragma once

#include <functional>

#include "kvctl/undo/past.h"
#include "kvctl/undo/plan.h"

namespace kvbus::kvctl {

// By default, the whole range goes back to its state at `target`.
struct RevertRequest {
    KeyRange range;
    // None: the state before the namespace's last deletion, or else the backup's newest one.
    Revision target{};
    // If set, only the changes after `target` up to this revision are undone. The past must be the cluster's.
    Revision last_undone{};
    // If set, only this namespace's deleted objects come back. The range is kube-apiserver's prefix.
    std::string kubernetes_namespace{};
    Inclusions included{};
    Revision base{};  // none: now
    std::function<void(std::uint64_t keys_compared, std::uint64_t of)> progress = [](auto...) {};
};

[[nodiscard]] Result<RevertPlan> plan_revert(Client& client, const Past& past, const RevertRequest& request);

}  // namespace kvbus::kvctl
