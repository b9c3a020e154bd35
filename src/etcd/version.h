// The release of etcd that kvetcd and kvbus-etcd claim to be.
#pragma once

#include <string_view>

namespace kvbus::etcd {

// Three numbers and nothing else. Clients choose their features by it.
constexpr std::string_view etcd_version = "3.6.0";

}  // namespace kvbus::etcd
