// Many calls of the client at the same time, so that they travel together.
#pragma once

#include <algorithm>
#include <latch>
#include <utility>
#include <vector>

#include <kvbus/client.h>

namespace kvbus::kvctl {

// `start(item, done)` starts one call. Returns when all have ended, with their results in the order of the
// items.
template <class T, class Item, class Start>
std::vector<Result<T>> call_for_each(const std::vector<Item>& items, const Start& start) {
    std::vector<Result<T>> results(items.size(), Error{});
    for (std::size_t next = 0; next < items.size();) {
        const std::size_t end = std::min(items.size(), next + ClientOptions{}.in_flight_max);
        std::latch under_way(static_cast<std::ptrdiff_t>(end - next));
        for (; next < end; ++next) {
            start(items[next], [&under_way, &kept = results[next]](Result<T> result) {
                kept = std::move(result);
                under_way.count_down();
            });
        }
        under_way.wait();
    }
    return results;
}

}  // namespace kvbus::kvctl
