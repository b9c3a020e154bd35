#include "bus/yield_budget.h"

#include <chrono>

#include <gtest/gtest.h>

namespace kvbus::bus::test {
namespace {

using namespace std::chrono_literals;

// Of ten seconds of short turns, the share that the loop yields when each yield takes so long.
double share_yielded(Duration each) {
    YieldBudget budget;
    const Instant begin{1h};
    Instant now = begin;
    Duration yielded{};
    for (; now < begin + 10s; now += 250us) {
        if (!budget.allows(now)) continue;
        budget.yielded(now, now + each);
        now += each;
        yielded += each;
    }
    return std::chrono::duration<double>(yielded) / (now - begin);
}

TEST(YieldBudget, AllowsAllShortYields) {
    EXPECT_DOUBLE_EQ(share_yielded(1ms), 0.8);
}

TEST(YieldBudget, LeavesAQuarterOfTheTimeToABusyNeighbour) {
    EXPECT_NEAR(share_yielded(4ms), 0.25, 0.01);
}

TEST(YieldBudget, AllowsAFewLongYieldsInARow) {
    YieldBudget budget;
    Instant now{1h};
    for (int yields = 0; yields < 5; ++yields, now += 4ms)
        budget.yielded(now, now + 4ms);
    EXPECT_TRUE(budget.allows(now));
}

TEST(YieldBudget, IsNotUsedUpByAStoppedProcess) {
    YieldBudget budget;
    budget.yielded(Instant{1h}, Instant{2h});
    EXPECT_TRUE(budget.allows(Instant{2h}));
}

}  // namespace
}  // namespace kvbus::bus::test
