#include "node/health/scrubber.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace kvbus::node {
namespace {

using namespace std::chrono_literals;

constexpr Duration pass_time = 54s;
constexpr std::uint64_t step_bytes = 512 << 10;  // A step takes about 0.3 ms.
constexpr Duration step_interval_min = 26ms;
constexpr Duration step_interval_max = 5s;
constexpr Duration slack = 500ms;
constexpr Duration backlog_max = 2 * slack;  // After a longer stall, the pass ends later.

}  // namespace

Scrubber::Scrubber(Instant now) : due_(now + slack), deadline_(due_), pass_began_(now) {}

void Scrubber::turn(Instant now, machine::Machine& machine) {
    if (now < due_) return;
    if (pass_began_ == never) pass_began_ = now;
    if (machine.scrub(step_bytes)) verified_as_of_ = std::exchange(pass_began_, never);
    const auto steps = static_cast<std::int64_t>(machine.memory_bytes() / step_bytes + 1);
    const bool is_urgent = verified_as_of_ < wanted_as_of_;
    due_ =
        std::max(due_, now - backlog_max) +
        (is_urgent ? step_interval_min : std::clamp(pass_time / steps, step_interval_min, step_interval_max));
    deadline_ = due_ <= now || is_urgent ? due_ : due_ + slack;
}

void Scrubber::hurry(Instant time) {
    if (std::exchange(wanted_as_of_, time) != time) deadline_ = due_ = std::min(due_, time);
}

}  // namespace kvbus::node
