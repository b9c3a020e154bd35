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

// What was counted after `before`. All of it, when the node has started anew.
[[nodiscard]] Latencies since(const Latencies& now, const Latencies& before);

// Interpolated within its bucket, as Prometheus does. `share` is from 0 to 1. Nothing when nothing was
// counted.
[[nodiscard]] std::optional<Duration> quantile(const Latencies& latencies, double share);

// Whether requests of this type are answered as soon as can be. Others wait for a change, or for long work.
[[nodiscard]] bool is_prompt(std::string_view request_type);
// Of all prompt requests, but for those about the node: they are the observer's own.
[[nodiscard]] Latencies served_requests(const EndpointStatus& status);

}  // namespace kvbus
