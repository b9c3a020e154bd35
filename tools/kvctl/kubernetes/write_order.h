// The order in which a revert writes Kubernetes' objects, so that running controllers do no harm meanwhile.
// Pure.
//
// The garbage collector deletes an object whose owner is missing, so owners come first. But a controller
// replaces a missing claim or password of its object with a new one. Objects with data therefore come before
// all owners, and get their owner references last. So does any other object that is written before its owner.
#pragma once

#include <string>
#include <vector>

#include "kvctl/undo/plan.h"

namespace kvbus::kvctl::kubernetes {

struct PlannedObject {
    // In the order of the writes. Within a stage, owners come first.
    enum class Stage : std::uint8_t {
        deleted_service,  // A restored Service may need its ports.
        account,          // A new Namespace gets a default account at once, and tokens need theirs.
        container,        // A Namespace or a CustomResourceDefinition.
        data,
        other,
        opaque,  // An undecoded object, whose owners are unknown.
        deleted,
    };

    Change change;
    Stage stage = Stage::other;
    bool is_recreated = false;    // Whether the object is missing or terminating now.
    bool is_replaceable = false;  // The controller of its owner creates another one in its place.
    std::string uid{};
    std::vector<std::string> owners{};
};

// Fills the plan's objects. Replaceable objects are omitted unless an owner is recreated with them.
void add_in_order(RevertPlan& plan, std::vector<PlannedObject> objects);

}  // namespace kvbus::kvctl::kubernetes
