// Counts and times the calls of each method, by gRPC and JSON alike. Any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <vector>

#include "base/latencies.h"
#include "etcd/http/status.h"
#include "etcd/rpc/methods.h"

namespace kvbus::etcd {

struct MethodStats {
    [[nodiscard]] Latencies durations() const {
        return {duration_sum_us, {duration_counts.begin(), duration_counts.end()}};
    }

    std::atomic<std::uint64_t> started = 0;
    std::array<std::atomic<std::uint64_t>, grpc_codes.size()> handled{};  // The index is a GrpcCode.
    std::atomic<std::uint64_t> messages_received = 0;
    std::atomic<std::uint64_t> messages_sent = 0;
    // Only unary methods are timed.
    std::array<std::atomic<std::uint64_t>, Latencies::buckets> duration_counts{};
    std::atomic<std::uint64_t> duration_sum_us = 0;
};

class CallMeter {
  public:
    void ended(const Method& method, GrpcCode code, Duration time) {
        MethodStats& stats = stats_[method.index()];
        ++stats.handled.at(static_cast<std::size_t>(code));
        if (method.has_reply_stream) return;
        ++stats.duration_counts.at(bucket_of_latency(time));
        stats.duration_sum_us += static_cast<std::uint64_t>(to_microseconds(time));
    }
    void refused(const Method& method, GrpcCode code) {  // The call has not begun, and is not timed.
        ++of(method).started;
        ++of(method).handled.at(static_cast<std::size_t>(code));
    }
    [[nodiscard]] const MethodStats& of(const Method& method) const { return stats_[method.index()]; }
    [[nodiscard]] MethodStats& of(const Method& method) { return stats_[method.index()]; }

    std::atomic<std::uint64_t> received_bytes = 0;
    std::atomic<std::uint64_t> sent_bytes = 0;
    std::atomic<std::uint64_t> sent_events = 0;
    std::atomic<std::uint64_t> passed_health_checks = 0;  // Requests for the page /health, by result.
    std::atomic<std::uint64_t> failed_health_checks = 0;

  private:
    std::vector<MethodStats> stats_{all_methods().size()};
};

}  // namespace kvbus::etcd
