// The release of etcd that kvetcd and kvbus-etcd claim to be.
#pragma once

#include <string_view>

namespace kvbus::etcd {

// Clients choose their features by this version, which must be three numbers without a suffix.
constexpr std::string_view etcd_version = "3.6.0";

}  // namespace kvbus::etcd
