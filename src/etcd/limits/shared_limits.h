// How etcd's API divides the memory that it may take. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "etcd/admission/constants.h"
#include "etcd/limits/quota.h"
#include "wire/auth.h"

namespace kvbus::etcd {

constexpr std::size_t held_by_all_max = 512 << 20;
constexpr std::size_t watch_key_bytes_max = 48 << 20;  // All streams together get one user's share at a node.
constexpr std::size_t workers_max = 4;                 // The limit applies to each pool.

// Each share is for all threads together.
struct BufferShares {
    std::size_t sorting = 0;   // the keys of large ranges that are not in key order
    std::size_t unsent = 0;    // replies and events that clients have not read
    std::size_t held = 0;      // requests before their admission, and what observers keep
    std::size_t admitted = 0;  // requests in flight
    std::size_t waiting = 0;   // requests that wait for a lock or a worker
    std::size_t watch_keys = 0;
    std::size_t workers = 0;        // Number of workers that may hash passwords.
    std::size_t password_hash = 0;  // for each of those
};

// The longest request and its record always fit. `reply_memory` is the setting max-reply-memory, or 0.
// Half is for output, a quarter for input, and a quarter for sorting. The connections slow down
// when they have used a quarter of their shares, which leaves room for the smaller shares.
[[nodiscard]] inline BufferShares divide_buffers(std::uint64_t available, std::size_t request_bytes_max,
                                                 std::size_t reply_memory) {
    constexpr std::size_t share_bytes_min = 4 << 20;
    // A request in flight, or a watch's key, has copies in the session, the pipe, the node and the log.
    constexpr std::size_t copies_in_flight = 4;
    constexpr std::size_t bytes_per_worker =
        96 << 20;  // A password hash takes 19 MiB, beside all other buffers.
    // The largest request must fit before a share becomes scarce.
    const std::size_t least = std::max(share_bytes_min, Quota::scarce_divisor * request_bytes_max);
    const std::size_t quarter = available / 4;
    const std::size_t sorting = reply_memory == 0 ? quarter : std::min<std::size_t>(reply_memory, available);
    const std::size_t workers = std::clamp<std::size_t>(available / bytes_per_worker, 1, workers_max);
    return {.sorting = std::max(sorting, least),
            .unsent = std::max(available / 2, least),
            .held = std::clamp(quarter, least, held_by_all_max),
            .admitted = std::max(quarter / copies_in_flight, share_bytes_min / 2),
            .waiting = std::min(std::max(quarter / copies_in_flight, least), admission::waiting_bytes_max),
            .watch_keys = std::min(quarter / copies_in_flight, watch_key_bytes_max),
            .workers = workers,
            .password_hash =
                std::max<std::size_t>(quarter / workers, std::size_t{wire::password_memory_kib} << 10)};
}

}  // namespace kvbus::etcd
