// How etcd's API divides the memory that it may take. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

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
    std::size_t workers = 0;        // This many workers may hash passwords.
    std::size_t password_hash = 0;  // for each of those
};

// The longest request and its record always fit. `reply_memory` is the setting max-reply-memory, or 0.
[[nodiscard]] BufferShares divide_buffers(std::uint64_t available, std::size_t request_bytes_max,
                                          std::size_t reply_memory);

}  // namespace kvbus::etcd
