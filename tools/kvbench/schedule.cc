#include "kvbench/schedule.h"

#include "base/check.h"

namespace kvbus::bench {

Schedule::Schedule(Instant start, std::uint64_t rate, std::uint32_t connection, std::uint32_t connections)
    : start_(start), rate_(rate), number_(connection), connections_(connections) {
    KV_CHECK(rate > 0 && connection < connections);
}

// Whole seconds are taken out first, so that a long run neither overflows nor drifts.
Duration Schedule::offset_of(std::uint64_t number) const {
    return std::chrono::seconds{number / rate_} + Duration{number % rate_ * std::nano::den / rate_};
}

Instant Schedule::due() const {
    return start_ + offset_of(number_);
}

Instant Schedule::send_time(Duration tick) const {
    if (offset_of(connections_) >= tick) return due();
    return start_ + (offset_of(number_) + tick - Duration{1}) / tick * tick;
}

}  // namespace kvbus::bench
