#include "etcd/rpc/gathering.h"

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;

class GatheringCalls : public ::testing::Test {
  protected:
    Gathering gathering_;
    Instant now_{1s};
};

TEST_F(GatheringCalls, NoCallWaitsAtLowConcurrency) {
    for (std::size_t in_flight = 0; in_flight + 1 < Gathering::concurrency_min; ++in_flight)
        EXPECT_TRUE(gathering_.should_flush(now_, 1, in_flight));
    EXPECT_EQ(gathering_.deadline(), never);
}

TEST_F(GatheringCalls, ABatchIsFlushedAtThreeQuartersOfThePeak) {
    EXPECT_TRUE(gathering_.should_flush(now_, 100, 0));
    EXPECT_FALSE(gathering_.should_flush(now_, 74, 0));
    EXPECT_TRUE(gathering_.should_flush(now_, 75, 0));
}

TEST_F(GatheringCalls, TheFirstThatWaitsSetsTheDeadline) {
    EXPECT_TRUE(gathering_.should_flush(now_, 0, 100));
    EXPECT_FALSE(gathering_.should_flush(now_ + 10ms, 1, 0));
    EXPECT_FALSE(gathering_.should_flush(now_ + 12ms, 2, 0));
    EXPECT_EQ(gathering_.deadline(), now_ + 13ms);
    EXPECT_TRUE(gathering_.should_flush(now_ + 13ms, 2, 0));
    EXPECT_EQ(gathering_.deadline(), never);
}

TEST_F(GatheringCalls, ABurstIsForgottenWithOrWithoutTurnsBetween) {
    for (const bool has_turn : {false, true}) {
        EXPECT_TRUE(gathering_.should_flush(now_ += 1s, 1000, 0));
        if (has_turn) (void)gathering_.should_flush(now_ + Gathering::peak_period, 0, 0);
        EXPECT_TRUE(gathering_.should_flush(now_ + 2 * Gathering::peak_period, 1, 0));
    }
}

}  // namespace
}  // namespace kvbus::etcd
