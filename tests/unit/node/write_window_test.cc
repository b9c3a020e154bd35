#include "node/writes/write_window.h"

#include <deque>
#include <utility>

#include <gtest/gtest.h>

namespace kvbus::node {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t window_min = 256 << 10;

struct WindowFigures {
    double share = 0;  // of the capacity
    Duration latency{};
};

// Endless writes of 10 kB pass a resource that serves one after the other, and then take `delay`. The figures
// are of the last ten of 30 seconds.
WindowFigures saturate(Duration service_time, Duration delay) {
    constexpr std::uint64_t cost = 10'000;
    struct Write {
        Instant dispatched, done;
        bool was_unloaded;
    };
    WriteWindow window(1s, window_min);
    std::deque<Write> in_flight;
    WindowFigures figures;
    const Instant begin{1h};
    Instant free_at = begin;
    for (Instant now = begin; now < begin + 30s; now += 1ms) {
        for (; !in_flight.empty() && in_flight.front().done <= now; in_flight.pop_front()) {
            window.note_completed(now, cost, in_flight.front().dispatched, in_flight.front().was_unloaded);
            figures.latency = now - in_flight.front().dispatched;
            if (now >= begin + 20s) figures.share += std::chrono::duration<double>(service_time) / 10s;
        }
        while (in_flight.size() * cost < window.limit(now)) {
            free_at = std::max(free_at, now) + service_time;
            in_flight.push_back({now, free_at + delay, in_flight.size() * cost < window_min});
        }
    }
    return figures;
}

TEST(WriteWindow, UsesASlowResourceFullyAndKeepsItsQueueShort) {
    for (const Duration service_time : {Duration{100us}, Duration{1ms}, Duration{4ms}}) {
        const WindowFigures figures = saturate(service_time, 2ms);
        EXPECT_GT(figures.share, 0.99);
        EXPECT_LT(figures.latency, 400ms);
    }
}

TEST(WriteWindow, StaysShortWhereAWholeWindowCompletesAtOnce) {
    constexpr std::uint64_t cost = 100'000;
    WriteWindow window(1s, window_min);
    Instant now{1h};
    for (int round = 0; round < 50; ++round) {
        const auto writes = static_cast<int>((window.limit(now) + cost - 1) / cost);
        const Instant dispatched = std::exchange(now, now + writes * 40ms);
        for (std::uint64_t before = 0; before < cost * static_cast<std::uint64_t>(writes); before += cost)
            window.note_completed(now, cost, dispatched, before < window_min);
        ASSERT_LT(now - dispatched, 1s) << "round " << round;
    }
}

TEST(WriteWindow, GrowsWhereEachWriteIsSlow) {
    const WindowFigures figures = saturate(1ms, 700ms);
    EXPECT_GT(figures.share, 0.9);
    EXPECT_LT(figures.latency, 2s);
}

}  // namespace
}  // namespace kvbus::node
