#include "node/writes/write_batcher.h"

#include <gtest/gtest.h>

namespace kvbus::node {
namespace {

using namespace std::chrono_literals;

class WriteBatcherTest : public ::testing::Test {
  protected:
    void commits_take(Duration time) {
        for (int commit = 0; commit < 200; ++commit)
            batcher_.note_commit(time);
    }
    bool proposes(std::size_t waiting, std::size_t in_flight = 0, std::size_t bytes = 0) {
        return batcher_.should_propose(now_, {waiting, bytes, in_flight});
    }
    [[nodiscard]] double wait_ms() const {
        return std::chrono::duration<double, std::milli>(batcher_.deadline() - now_).count();
    }

    WriteBatcher batcher_{8ms};
    Instant now_{1h};
};

TEST_F(WriteBatcherTest, OneOrTwoClientsNeverWait) {
    commits_take(1ms);
    for (std::size_t write = 0; write < 100; ++write, now_ += 1ms)
        ASSERT_TRUE(proposes(1, write % 2));
    EXPECT_EQ(batcher_.deadline(), never);
}

TEST_F(WriteBatcherTest, ABatchGoesWithThreeQuartersOfThePeak) {
    commits_take(1ms);
    ASSERT_TRUE(proposes(8));
    EXPECT_FALSE(proposes(5));
    EXPECT_TRUE(proposes(6));
    EXPECT_EQ(batcher_.deadline(), never);
}

TEST_F(WriteBatcherTest, ThreeQuartersAreRoundedUp) {
    commits_take(1ms);
    ASSERT_TRUE(proposes(5));
    EXPECT_FALSE(proposes(3));
    EXPECT_TRUE(proposes(4));
}

TEST_F(WriteBatcherTest, WritesInFlightCountForThePeak) {
    commits_take(1ms);
    ASSERT_TRUE(proposes(2));
    EXPECT_FALSE(proposes(1, 2));
}

TEST_F(WriteBatcherTest, TheWaitCountsFromThePreviousRound) {
    commits_take(1ms);
    ASSERT_TRUE(proposes(8));
    now_ += 1ms;
    EXPECT_TRUE(proposes(0));
    ASSERT_FALSE(proposes(2));
    EXPECT_NEAR(wait_ms(), 5, 0.01);
    now_ = batcher_.deadline();
    EXPECT_TRUE(proposes(2));
}

TEST_F(WriteBatcherTest, ASlowDiskDoesNotLengthenTheWait) {
    commits_take(50ms);
    ASSERT_TRUE(proposes(8));
    ASSERT_FALSE(proposes(1));
    EXPECT_EQ(batcher_.deadline(), now_ + 8ms);
}

TEST_F(WriteBatcherTest, ALargeBatchGoesAtOnce) {
    commits_take(1ms);
    ASSERT_TRUE(proposes(1000));
    EXPECT_FALSE(proposes(WriteBatcher::full_batch_writes - 1));
    EXPECT_TRUE(proposes(WriteBatcher::full_batch_writes));
    EXPECT_TRUE(proposes(1, 0, WriteBatcher::full_batch_bytes));
}

TEST_F(WriteBatcherTest, TheLastClientOfABurstWaitsOnce) {
    commits_take(1ms);
    ASSERT_TRUE(proposes(8));
    ASSERT_FALSE(proposes(1));
    now_ = batcher_.deadline();
    ASSERT_TRUE(proposes(1));
    EXPECT_TRUE(proposes(1));
}

// Each client sends its next write when it has its answer. Other writers raise the peak again and again.
TEST_F(WriteBatcherTest, BusyClientsWaitOnceForEachBurstOfOthers) {
    commits_take(1ms);
    for (const std::size_t clients : {1, 2, 4, 8}) {
        int waits = 0;
        for (int round = 0; round < 200; ++round) {
            ASSERT_TRUE(round % 50 != 0 || proposes(3 * clients));
            now_ += 1ms;
            if (proposes(clients)) continue;
            ++waits;
            now_ = batcher_.deadline();
            ASSERT_TRUE(proposes(clients));
        }
        EXPECT_EQ(waits, 4) << clients;
    }
}

TEST_F(WriteBatcherTest, ASteadyRateKeepsItsPeak) {
    commits_take(1ms);
    ASSERT_TRUE(proposes(8));
    for (int round = 0; round < 10; ++round) {
        for (std::size_t waiting = 1; waiting <= 2; ++waiting) {
            now_ += 2ms;
            ASSERT_FALSE(proposes(waiting));
        }
        now_ = batcher_.deadline();
        ASSERT_TRUE(proposes(2));
    }
}

// Each test begins shortly before the wait after a batch of eight ends.
class LateWrites : public WriteBatcherTest {
  protected:
    void SetUp() override {
        commits_take(1ms);
        ASSERT_TRUE(proposes(8));
        now_ += 5ms;
    }
    void wait_and_propose(std::size_t waiting, std::size_t in_flight = 0) {
        ASSERT_FALSE(proposes(waiting, in_flight));
        now_ = batcher_.deadline();
        ASSERT_TRUE(proposes(waiting, in_flight));
    }
    bool keeps_peak() { return !proposes(1); }
};

TEST_F(LateWrites, OneThatHasWaitedAloneEndsTheBurst) {
    wait_and_propose(1);
    EXPECT_FALSE(keeps_peak());
}

TEST_F(LateWrites, OneBesideWritesInFlightIsNotAlone) {
    wait_and_propose(1, 2);
    EXPECT_TRUE(keeps_peak());
}

TEST_F(LateWrites, CountAsArrivalsAlthoughThePreviousBatchWasLarger) {
    wait_and_propose(2);
    EXPECT_TRUE(keeps_peak());
}

TEST_F(LateWrites, OneThatNeedNotWaitDoesNotEndTheBurst) {
    now_ += 2ms;
    ASSERT_TRUE(proposes(1));
    EXPECT_TRUE(keeps_peak());
}

}  // namespace
}  // namespace kvbus::node
