// Finds the objects that a user's action has touched. Writes nothing. One thread.
#pragma once

#include "kvctl/kubernetes/object_rules.h"
#include "kvctl/undo/past.h"

namespace kvbus::kvctl::kubernetes {

struct Selection {
    Revision target;  // The old values are those of this revision.
    std::vector<Candidate> candidates{};
};

struct Action {
    Client& client;
    Past& past;
    std::string root;
    Revision base;    // The present records are read at this revision.
    Revision latest;  // If set, the old values are no newer than this revision.
};

// Selects an object as it was before its deletion began, with what Kubernetes has deleted because of that:
// the objects of a namespace, the resources of a CustomResourceDefinition, and all dependents.
[[nodiscard]] Result<Selection> select_deletion(const Action& action, const std::string& key);

// Selects the objects of a namespace that were changed, deleted or created after `action.latest`.
[[nodiscard]] Result<Selection> select_changes(const Action& action, const std::string& space);

}  // namespace kvbus::kvctl::kubernetes
