#include "base/latencies.h"

#include <algorithm>
#include <bit>
#include <numeric>

namespace kvbus {

std::size_t bucket_of_latency(Duration time) {
    constexpr Duration first = std::chrono::microseconds{Latencies::first_us};
    if (time <= first) return 0;
    const auto multiple = static_cast<std::uint64_t>((time - Duration{1}) / first);
    return std::min<std::size_t>(std::bit_width(multiple), Latencies::buckets - 1);
}

void record(Latencies& latencies, Duration time, std::uint64_t count) {
    latencies.counts.resize(Latencies::buckets);
    latencies.counts[bucket_of_latency(time)] += count;
    latencies.sum_us += count * static_cast<std::uint64_t>(to_microseconds(std::max(time, Duration{})));
}

std::uint64_t count_of(const Latencies& latencies) {
    return std::accumulate(latencies.counts.begin(), latencies.counts.end(), std::uint64_t{0});
}

Latencies since(const Latencies& now, const Latencies& before) {
    if (now.counts.size() != before.counts.size() || now.sum_us < before.sum_us) return now;
    Latencies added{now.sum_us - before.sum_us, now.counts};
    for (std::size_t bucket = 0; bucket < added.counts.size(); ++bucket) {
        if (added.counts[bucket] < before.counts[bucket]) return now;
        added.counts[bucket] -= before.counts[bucket];
    }
    return added;
}

std::optional<Duration> quantile(const Latencies& latencies, double share) {
    double rank = share * static_cast<double>(count_of(latencies));
    double low = 0;
    double high = Latencies::first_us;
    for (std::size_t bucket = 0; bucket < latencies.counts.size(); ++bucket, low = high, high *= 2) {
        const auto count = static_cast<double>(latencies.counts[bucket]);
        if (count > 0 && rank <= count) {
            const double us = bucket + 1 == Latencies::buckets ? low : low + (high - low) * rank / count;
            return Duration{static_cast<Duration::rep>(us * 1000)};
        }
        rank -= count;
    }
    return std::nullopt;
}

bool is_prompt(std::string_view request_type) {
    return request_type != "watch" && request_type != "campaign" && request_type != "snapshot" &&
           request_type != "member_change";
}

Latencies served_requests(const EndpointStatus& status) {
    Latencies all{.counts = std::vector<std::uint64_t>(Latencies::buckets)};
    for (const auto& [type, latencies] : status.requests) {
        if (!is_prompt(type) || type == "status" || type == "members") continue;
        all.sum_us += latencies.sum_us;
        for (std::size_t bucket = 0; bucket < std::min(latencies.counts.size(), Latencies::buckets); ++bucket)
            all.counts[bucket] += latencies.counts[bucket];
    }
    return all;
}

}  // namespace kvbus
