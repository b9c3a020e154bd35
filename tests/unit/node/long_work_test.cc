#include "node/long_work.h"

#include <chrono>

#include <gtest/gtest.h>

namespace kvbus::node {
namespace {

using namespace std::chrono_literals;

// Returns the share of ten seconds that the loop spends in yields of the given length.
double share_yielded(Duration each) {
    LongWork work;
    const Instant begin{1h};
    Instant now = begin;
    Duration yielded{};
    for (; now < begin + 10s; now += 250us) {
        if (!work.may_yield(now)) continue;
        work.yielded(now, now + each);
        now += each;
        yielded += each;
    }
    return std::chrono::duration<double>(yielded) / (now - begin);
}

TEST(LongWork, AllowsAllShortYields) {
    EXPECT_DOUBLE_EQ(share_yielded(1ms), 0.8);
}

TEST(LongWork, LeavesAQuarterOfTheTimeToABusyNeighbour) {
    EXPECT_NEAR(share_yielded(4ms), 0.25, 0.01);
}

TEST(LongWork, AllowsAFewLongYieldsInARow) {
    LongWork work;
    Instant now{1h};
    for (int yields = 0; yields < 5; ++yields, now += 4ms)
        work.yielded(now, now + 4ms);
    EXPECT_TRUE(work.may_yield(now));
}

TEST(LongWork, StillYieldsAfterTheProcessWasStopped) {
    LongWork work;
    work.yielded(Instant{1h}, Instant{2h});
    EXPECT_TRUE(work.may_yield(Instant{2h}));
}

TEST(LongWork, DoesNotPauseAfterManyWrites) {
    for (const std::uint64_t writes : {1, 100}) {
        LongWork work;
        const Instant end{4ms};
        work.turn_began({}, true, 0);
        work.turn_ended({}, writes, false);
        work.turn_began({}, true, writes);
        work.turn_ended(end, writes, false);
        work.turn_began(end, true, writes);
        EXPECT_EQ(work.is_paused(), writes == 1);
    }
}

}  // namespace
}  // namespace kvbus::node
