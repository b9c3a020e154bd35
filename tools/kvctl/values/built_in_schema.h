// The few names of Kubernetes' fields that kvctl knows without any schema files. Pure.
#pragma once

#include "kvctl/values/schema.h"

namespace kvbus::kvctl::values {

// Describes the metadata of every kind, and of workloads the fields that people change most often.
[[nodiscard]] Schema built_in_schema();
// The name of a kind's message in that schema.
[[nodiscard]] std::string built_in_message_of(const std::string& api_version, const std::string& kind);

}  // namespace kvbus::kvctl::values
