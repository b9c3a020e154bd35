#include "base/queues/backlog_limit.h"

#include <initializer_list>

#include <gtest/gtest.h>

namespace kvbus {
namespace {

class Backlog : public ::testing::Test {
  protected:
    // Each number is the work of a second. Returns the limit at the end.
    std::uint64_t after(std::initializer_list<std::uint64_t> served, std::uint64_t queued) {
        std::uint64_t limit = limit_.queue_max(now_, queued, 0);
        for (const std::uint64_t work : served) {
            limit_.note_served(work);
            limit = limit_.queue_max(now_ += std::chrono::seconds{1}, queued, 0);
        }
        return limit;
    }

    BacklogLimit limit_;
    Instant now_{std::chrono::hours{1}};
};

TEST_F(Backlog, ABurstMayTakeSevenSecondsAndALastingOverloadOne) {
    EXPECT_EQ(after({100, 100}, 700), 700U);
    EXPECT_EQ(after({100}, 701), 100U);
    EXPECT_EQ(after({100}, 300), 100U);
    EXPECT_EQ(after({100, 100, 100}, 90), 100U);
    EXPECT_EQ(after({100, 100}, 50), 700U);
}

TEST_F(Backlog, AnExcessOverAnotherLimitIsAnOverloadToo) {
    EXPECT_EQ(after({100, 100}, 300), 700U);
    limit_.note_excess(now_);
    EXPECT_EQ(after({100}, 300), 100U);
}

TEST_F(Backlog, AnOverloadHasToBeProvedAnew) {
    EXPECT_EQ(after({100, 100}, 701), 100U);
    for (int second = 1; second < 19; ++second)
        EXPECT_EQ(after({100}, 300), 100U);
    EXPECT_EQ(after({100, 100, 100}, 300), 700U);
}

TEST_F(Backlog, AStallRefusesNothing) {
    EXPECT_EQ(after({1, 0, 0, 1, 100}, 1000), UINT64_MAX);
    EXPECT_EQ(after({100}, 300), 700U);
    EXPECT_EQ(after({1, 0, 0, 1}, 300), 700U);
}

TEST_F(Backlog, AnOverloadOutlastsAQueueThatIsEmptyForAMoment) {
    EXPECT_EQ(after({100, 100}, 701), 100U);
    limit_.note_empty(now_);
    EXPECT_EQ(after({100}, 10), 100U);
}

TEST_F(Backlog, AnEmptyQueueForgetsTheRate) {
    EXPECT_EQ(after({1, 1}, 1), 7U);
    limit_.note_empty(now_);
    EXPECT_EQ(after({100}, 1000), UINT64_MAX);
}

}  // namespace
}  // namespace kvbus
