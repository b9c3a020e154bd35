// The exit status by which a node tells kvbus-etcd that it was removed from its cluster.
#pragma once

namespace kvbus {

constexpr int exit_removed = 4;

}  // namespace kvbus
