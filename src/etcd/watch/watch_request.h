// What a request for a watch means for the requests to a node, and for their events. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

#include <kvbus/watch.h>

#include "etcd/etcd.pb.h"

namespace kvbus::etcd {

[[nodiscard]] inline std::size_t key_bytes_of(const pb::WatchCreate& request) {
    return request.key().size() + request.range_end().size();
}

[[nodiscard]] inline WatchOptions watch_options(const pb::WatchCreate& request, Revision from) {
    const auto filters = [&](pb::WatchCreate::Filter kind) {
        return std::ranges::count(request.filters(), kind) > 0;
    };
    return {.range_end = request.range_end(),
            .revision = from,
            .prev_kv = request.prev_kv(),
            .no_put = filters(pb::WatchCreate::NOPUT),
            .no_delete = filters(pb::WatchCreate::NODELETE),
            .progress = true};
}

// The values that the compacted revision replaced are gone.
[[nodiscard]] inline std::vector<WatchEvent> without_previous_at(Revision compacted,
                                                                 std::vector<WatchEvent> events) {
    for (WatchEvent& event : events)
        if (event.kv.mod_revision == compacted) event.previous.reset();
    return events;
}

}  // namespace kvbus::etcd
