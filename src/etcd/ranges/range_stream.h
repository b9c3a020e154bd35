// What the server needs to know about RangeStream. services/services.h declares the method.
#pragma once

#include <cstddef>

namespace kvbus::etcd {

// Returns a limit with which one connection leaves half of max-reply-memory to the others.
[[nodiscard]] std::size_t range_streams_per_connection(std::size_t reply_memory);

}  // namespace kvbus::etcd
