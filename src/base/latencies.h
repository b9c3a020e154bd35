// Arithmetic of the histograms in a node's status. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include <kvbus/status.h>

#include "base/time.h"

namespace kvbus {

[[nodiscard]] std::size_t bucket_of_latency(Duration time);
void record(Latencies& latencies, Duration time, std::uint64_t count = 1);
[[nodiscard]] std::uint64_t count_of(const Latencies& latencies);

// Returns the counts added since `before`, or all counts if the node has restarted.
[[nodiscard]] Latencies since(const Latencies& now, const Latencies& before);

// Interpolates within a bucket, as Prometheus does. `share` is from 0 to 1. An empty histogram has no result.
[[nodiscard]] std::optional<Duration> quantile(const Latencies& latencies, double share);

// Returns false for request types that wait for a change or for long-running work.
[[nodiscard]] bool is_prompt(std::string_view request_type);

// A slower request is logged, with the beginnings of its keys.
constexpr Duration slow_request_min = std::chrono::milliseconds{100};
constexpr std::size_t logged_key_bytes = 128;
// Sums all prompt requests, except the monitoring requests that an observer itself causes.
[[nodiscard]] Latencies served_requests(const EndpointStatus& status);

}  // namespace kvbus
