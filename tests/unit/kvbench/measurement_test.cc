// The arithmetic of kvbench, without a clock: when operations are due, and which of them count.
#include <gtest/gtest.h>

#include "kvbench/keys.h"
#include "kvbench/meter.h"
#include "kvbench/schedule.h"

namespace kvbus::bench {
namespace {

using namespace std::chrono_literals;

constexpr Instant start{100s};

TEST(BenchKey, IsSixteenBytesBehindItsPrefix) {
    Key key{"p/", 1'000'000'000};
    EXPECT_EQ(key.text(), "p/k000001000000000");
    key.set(42);
    EXPECT_EQ(key.text(), "p/k000000000000042");
}

TEST(Schedule, DoesNotDrift) {
    Schedule schedule{start, 3, 0, 1};
    for (int i = 0; i < 3000; ++i)
        schedule.advance();
    EXPECT_EQ(schedule.due(), start + 1000s);
}

TEST(Schedule, LastsADayAtTheHighestRate) {
    Schedule schedule{start, 10'000'000, 0, 10'000'000};
    for (int i = 0; i < 86'400; ++i)
        schedule.advance();
    EXPECT_EQ(schedule.due(), start + 24h);
}

TEST(Schedule, ConnectionsTakeTurns) {
    Schedule schedule{start, 100, 1, 3};
    EXPECT_EQ(schedule.due(), start + 10ms);
    schedule.advance();
    EXPECT_EQ(schedule.due(), start + 40ms);
}

TEST(Schedule, OnlyCloseOperationsWaitForTheTick) {
    Schedule schedule{start, 10'000, 0, 1};
    schedule.advance();
    EXPECT_EQ(schedule.due(), start + 100us);
    EXPECT_EQ(schedule.send_time(1ms), start + 1ms);
    EXPECT_EQ(schedule.send_time(30us), schedule.due());
    EXPECT_EQ(schedule.send_time(0ms), schedule.due());
}

// One operation ends before the window, one in it, and one after it.
Tally three_operations(Late late) {
    Window window;
    Meter meter{window, late};
    meter.failed({Code::timeout, "early"});
    meter.succeeded(start - 60ns, start);
    window.begin(start);
    meter.succeeded(start, start + 1ns);
    window.end(start + 2ns);
    meter.succeeded(start, start + 50ns);
    meter.failed({Code::timeout, "late"});
    return meter.tally();
}

TEST(Meter, CountsOperationsInTheWindowAndErrorsAlways) {
    const Tally tally = three_operations(Late::ignored);
    EXPECT_EQ(tally.ops, 1U);
    EXPECT_EQ(tally.latency.quantile(1), 1U);
    EXPECT_EQ(tally.errors, 2U);
    EXPECT_EQ(tally.first_error, "timeout: early");
}

TEST(Meter, AStallAtTheEndAddsLatencyButNoThroughput) {
    const Tally tally = three_operations(Late::counted);
    EXPECT_EQ(tally.ops, 1U);
    EXPECT_EQ(tally.latency.quantile(1), 50U);
}

TEST(Timeline, ShowsIdleIntervals) {
    Timeline timeline{500ms};
    timeline.record(600ms, 7ns);
    const auto samples = timeline.samples(1700ms);
    ASSERT_EQ(samples.size(), 3U);
    EXPECT_EQ(samples[1].ops_per_second, 2);
    EXPECT_EQ(samples[1].max, 7ns);
    EXPECT_EQ(samples[2].ops_per_second, 0);
}

TEST(Timeline, ALongRunLosesResolutionButNoOperation) {
    Timeline timeline{1s};
    for (auto at = 0s; at < 1000s; ++at)
        timeline.record(at, 1ns);
    const auto samples = timeline.samples(1000s);
    EXPECT_EQ(samples.size(), 125U);
    for (const Sample& sample : samples)
        EXPECT_EQ(sample.ops_per_second, 1);
}

}  // namespace
}  // namespace kvbus::bench
