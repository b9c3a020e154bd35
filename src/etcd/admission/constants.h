// The constants of admission control, each with its reason. The shares of memory are in limits/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace kvbus::etcd::admission {

// --- when a connection's calls are refused (backlog.h) ---

// The rate of a connection is measured in periods that hold several of the node's batches.
constexpr Duration rate_period = std::chrono::seconds{1};
// With so many calls a shorter period does. Small calls that pile up take the processor from their service.
constexpr std::size_t rate_sample_min = 64;
// So many calls may wait only for their own client, without being a backlog.
constexpr std::size_t slow_senders_max = 16;
// Callers that wait for their replies never exceed their earlier peak. This part of it allows for jitter.
constexpr std::size_t growth_divisor = 8;
// Refusals that recur for this long, with no longer pause, are an overload rather than a mishap.
constexpr Duration overload_period = std::chrono::seconds{1};
// The limit in an overload. A longer queue would serve no more calls, and would delay the recovery.
constexpr Duration overload_wait_max = std::chrono::milliseconds{250};
// On a thread that is this busy, each queued call takes time and cache from those that are served, and most
// of a long queue would expire. These two then replace etcd's 7 s and the limit above.
constexpr std::uint64_t saturated_permille = 900;
constexpr Duration saturated_wait_max = std::chrono::seconds{1};
constexpr Duration saturated_overload_wait_max = std::chrono::milliseconds{100};
// In each tick, further refusals take the cheapest form, which has no text.
constexpr std::size_t explained_refusals_max = 64;

// --- requests in memory ---

// A Call with its HTTP/2 stream takes about this much beside its request.
constexpr std::size_t call_bytes = 1536;
// A larger message needs a turn before its client may send the rest. Thousands of these fit any budget.
constexpr std::size_t free_message_bytes = 1 << 10;
// The uploads of one connection. This fills a link of 1 Gbit/s with a round trip of 60 ms.
constexpr std::size_t connection_upload_bytes = 8 << 20;
// A slower upload continues, but no longer keeps other connections waiting.
constexpr Duration upload_turn_max = std::chrono::seconds{1};
// A connection that uploads this little needs no turn among the others. Nor is it refused when a share of
// memory has shrunk, and so is overdrawn.
constexpr std::size_t light_connection_bytes = 32 << 10;
// Nor is a stream whose waiting requests are smaller than the stream's own state.
constexpr std::size_t light_stream_bytes = 4 << 10;

// --- requests at the node ---

// The client library takes 16,384 requests of 64 MiB in all. The rest is for the gateway's own requests.
constexpr std::size_t node_calls_max = 16'000;
constexpr std::size_t write_bytes_max = 32 << 20;  // The node's credit is usually lower.
constexpr std::size_t read_bytes_max = 6 << 20;    // Requests of streams get as much.
// Calls that wait for a lock or a worker are refused beyond these, since their wait has no known end.
constexpr std::size_t waiting_calls_max = 14'000;
constexpr std::size_t waiting_bytes_max = 16 << 20;
// Smaller requests count by their number alone, so that large ones cannot starve logins and locks.
constexpr std::size_t free_waiting_bytes = 512;

// --- replies ---

// The size of a reply is unknown beforehand, and a node sends replies faster than the API can forward them.
// So a connection begins with few reads in flight, and gets one more with each reply while these bytes last.
constexpr std::size_t initial_reads = 16;
constexpr std::size_t reply_bytes_in_flight = 16 << 20;

}  // namespace kvbus::etcd::admission
