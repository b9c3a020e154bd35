// Where Kubernetes' JSON differs from its protobuf messages. Only its Go code says so, not its schemas. Pure.
#pragma once

#include "kvctl/values/schema.h"
#include "kvctl/values/tree.h"

namespace kvbus::kvctl::values {

[[nodiscard]] std::string json_name(const std::string& field);

// Whether the members of this field appear directly in its parent.
[[nodiscard]] bool is_inline(const FieldType& field);

// Whether the member is an unset string or time, which Kubernetes stores but does not show. Zeros and false
// always stay, because a schema does not distinguish `replicas: 0` from an unset number.
[[nodiscard]] bool is_omitted(const Node& member);

// Returns the string or number that stands for a time, a quantity or an IntOrString, and none for other
// messages.
[[nodiscard]] std::optional<Node> scalar_form(std::string_view type, std::string_view message);

}  // namespace kvbus::kvctl::values
