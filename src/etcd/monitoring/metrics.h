// The page /metrics, under the names that etcd's alerts and dashboards use. Owned by the loop thread.
#pragma once

#include <string>

#include "etcd/gateway.h"

namespace kvbus::etcd {

[[nodiscard]] std::string metrics_page(const Gateway& gateway);

}  // namespace kvbus::etcd
