// Undoes a change of an object as applying its old manifest would. Pure.
//
// The *declared* part of an object is what users write: all but its status and metadata, plus the labels and
// the annotations that no controller keeps. Undo changes only that part, and raises the generation, so that
// controllers act on the result.
#pragma once

#include "kvctl/kubernetes/object.h"

namespace kvbus::kvctl::kubernetes {

[[nodiscard]] bool declare_the_same(const Object& one, const Object& other);
// Whether they differ in more than labels and annotations.
[[nodiscard]] bool differ_in_spec(const Object& one, const Object& other);

// Returns `present` without the change from `wanted` to `mistake`, or none if a later change of the same
// field conflicts with that. All three are stored in the same format.
[[nodiscard]] std::optional<Object> without_change(const Object& present, const Object& mistake,
                                                   const Object& wanted);

[[nodiscard]] Object with_owners(Object object, std::vector<Node> references);

// Returns `wanted` with a generation that no controller has observed. `present` may be null.
[[nodiscard]] Object recreated(Object wanted, const Object* present);

}  // namespace kvbus::kvctl::kubernetes
