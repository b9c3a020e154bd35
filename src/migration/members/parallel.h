// Asks several members at once, so that their round trips and timeouts do not add up.
#pragma once

#include <future>
#include <vector>

namespace kvbus::migration {

// Calls the function for each item, on a thread of its own. The results are in the order of the items.
template <class Items, class Function>
[[nodiscard]] auto in_parallel(Items& items, const Function& function) {
    using Value = decltype(function(items.front()));
    std::vector<std::future<Value>> futures;
    futures.reserve(items.size());
    for (auto& item : items)
        futures.push_back(std::async(std::launch::async, [&] { return function(item); }));
    std::vector<Value> values;
    values.reserve(items.size());
    for (std::future<Value>& future : futures)
        values.push_back(future.get());
    return values;
}

}  // namespace kvbus::migration
