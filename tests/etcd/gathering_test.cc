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

TEST_F(GatheringCalls, ASmallCrowdNeverWaits) {
    for (std::size_t under_way = 0; under_way + 1 < Gathering::crowd_min; ++under_way)
        EXPECT_TRUE(gathering_.is_over(now_, 1, under_way));
    EXPECT_EQ(gathering_.deadline(), never);
}

TEST_F(GatheringCalls, ACrowdGoesWhenMostOfItIsBack) {
    EXPECT_TRUE(gathering_.is_over(now_, 100, 0));
    EXPECT_FALSE(gathering_.is_over(now_, 74, 0));
    EXPECT_TRUE(gathering_.is_over(now_, 75, 0));
}

TEST_F(GatheringCalls, TheFirstThatWaitsSetsTheDeadline) {
    EXPECT_TRUE(gathering_.is_over(now_, 0, 100));
    EXPECT_FALSE(gathering_.is_over(now_ + 10ms, 1, 0));
    EXPECT_FALSE(gathering_.is_over(now_ + 12ms, 2, 0));
    EXPECT_EQ(gathering_.deadline(), now_ + 13ms);
    EXPECT_TRUE(gathering_.is_over(now_ + 13ms, 2, 0));
    EXPECT_EQ(gathering_.deadline(), never);
}

TEST_F(GatheringCalls, ABurstIsForgottenWithOrWithoutTurnsBetween) {
    for (const bool has_turn : {false, true}) {
        EXPECT_TRUE(gathering_.is_over(now_ += 1s, 1000, 0));
        if (has_turn) (void)gathering_.is_over(now_ + Gathering::crowd_lasts, 0, 0);
        EXPECT_TRUE(gathering_.is_over(now_ + 2 * Gathering::crowd_lasts, 1, 0));
    }
}

}  // namespace
}  // namespace kvbus::etcd
