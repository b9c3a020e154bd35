// Keeps calls that last from taking what other calls need. Owned by the loop thread.
//
// The client library takes 16,384 requests of 64 MiB in all. Three groups divide that: ordinary calls
// (Gateway::admission), requests on streams, and calls that wait for a lock or a worker. The first two queue
// when their part is used up. The third is refused, since its wait has no end that kvetcd knows.
#pragma once

#include <cstddef>
#include <functional>
#include <list>

#include "etcd/limits/quota.h"
#include "etcd/rpc/admission.h"

namespace kvbus::etcd {

class Call;

constexpr std::size_t held_by_all_max = 512 << 20;
constexpr std::size_t all_groups_calls_max = 16'000;  // the rest is for kvetcd's own requests
constexpr std::size_t waiting_calls_max = 14'000;
constexpr std::size_t waiting_bytes_max = 16 << 20;
constexpr std::size_t stream_request_bytes_max = 4 << 20;

struct SharedLimits {
    // Of ordinary calls, and of requests on streams.
    [[nodiscard]] std::size_t calls_per_group() const {
        return (all_groups_calls_max - waiting_calls.used()) / 2;
    }

    Quota held_bytes{held_by_all_max};  // of requests before their admission, and of what observers keep
    Quota waiting_calls{waiting_calls_max};
    Quota waiting_bytes{waiting_bytes_max};
    Admission<Call> stream_requests{calls_per_group(), stream_request_bytes_max};
    // The calls of RangeStream that wait for max-reply-memory. Each returns whether it has started.
    std::list<std::function<bool()>> unstarted_streams;
};

}  // namespace kvbus::etcd
