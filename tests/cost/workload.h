// The loads of cost_workload. Each begins with a cluster that has all keys, and returns its operations.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cost/cluster.h"

namespace kvbus::cost {

constexpr std::uint64_t keys = 1024;
constexpr std::uint64_t warm_up = 5 * keys;  // puts; more than FailoverWindow::revisions_max
constexpr std::uint64_t operations = 1024;
constexpr std::size_t value_bytes = 256;

inline std::string key_of(std::uint64_t number) {
    return "key/" + std::to_string(number % keys);
}

// Only the instructions and allocations of `work` count.
void measured_part(const std::function<void()>& work);

// The native requests number `first` to `last` of one session, `in_flight` in each frame.
[[nodiscard]] std::vector<std::string> frames_of(bool is_put, std::uint64_t first, std::uint64_t last,
                                                 std::uint64_t in_flight);

// `load` is put, get, txn or event.
[[nodiscard]] std::uint64_t run_etcd_load(Cluster& cluster, std::string_view load);

}  // namespace kvbus::cost
