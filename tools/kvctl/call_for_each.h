// Runs many client calls concurrently, so that they are batched.
#pragma once

#include <algorithm>
#include <latch>
#include <utility>
#include <vector>

#include <kvbus/client.h>

namespace kvbus::kvctl {

// `start(item, done)` starts one call. Waits for all calls, and returns the results in the items' order.
template <class T, class Item, class Start>
std::vector<Result<T>> call_for_each(const std::vector<Item>& items, const Start& start) {
    std::vector<Result<T>> results(items.size(), Error{});
    for (std::size_t next = 0; next < items.size();) {
        const std::size_t end = std::min(items.size(), next + ClientOptions{}.in_flight_max);
        std::latch in_flight(static_cast<std::ptrdiff_t>(end - next));
        for (; next < end; ++next) {
            start(items[next], [&in_flight, &kept = results[next]](Result<T> result) {
                kept = std::move(result);
                in_flight.count_down();
            });
        }
        in_flight.wait();
    }
    return results;
}

}  // namespace kvbus::kvctl
