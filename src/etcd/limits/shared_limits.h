// The limits that keep long-lived calls from starving other calls. Pure.
//
// The client library takes 16,384 requests of 64 MiB in all. Three groups divide that: ordinary calls
// (Gateway::admission), requests on streams, and calls that wait for a lock or a worker. The first two queue
// when their part is used up. The third is refused, since its wait has no end that kvetcd knows.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kvbus::etcd {

constexpr std::size_t held_by_all_max = 512 << 20;
constexpr std::size_t all_groups_calls_max = 16'000;  // The rest is for the gateway's own requests.
constexpr std::size_t waiting_calls_max = 14'000;
constexpr std::size_t waiting_bytes_max = 16 << 20;
constexpr std::size_t stream_request_bytes_max = 4 << 20;

// These two limit the requests in flight in the client library.
constexpr std::size_t admitted_calls_max = 8000;
constexpr std::size_t admitted_bytes_max = 32 << 20;
constexpr std::size_t watch_key_bytes_max = 48 << 20;  // All streams together get one user's share at a node.
constexpr std::size_t workers_max = 4;                 // The limit applies to each pool.

// How etcd's API divides the memory that it may take. Each share is for all threads together.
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
