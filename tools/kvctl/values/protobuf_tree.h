// Decodes a protobuf message into the tree that Kubernetes would write as JSON. Pure; the bytes are not
// trusted.
#pragma once

#include "kvctl/values/schema.h"
#include "kvctl/values/tree.h"

namespace kvbus::kvctl::values {

// Fields that the schema lacks, or that do not fit it, are named by their numbers. Returns none if the
// message is damaged, or exceeds the limits of a tree.
[[nodiscard]] std::optional<Node> tree_of_protobuf(const Schema& schema, std::string_view type,
                                                   std::string_view bytes);

}  // namespace kvbus::kvctl::values
