// What a request for a watch means for the requests to a node, and for their events. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include <kvbus/watch.h>

#include "etcd/etcd.pb.h"
#include "etcd/rpc/errors.h"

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

// Returns the reason for which etcd cancels such a watch at once.
[[nodiscard]] inline std::optional<std::string_view> refusal_as_invalid(const pb::WatchCreate& request) {
    if (!request.range_end().empty() && request.range_end() != open_end() &&
        request.range_end() <= request.key())
        return errors::empty_watch_range;
    if (request.start_revision() < 0) return errors::compacted.text;
    return std::nullopt;
}

}  // namespace kvbus::etcd
