#include "etcd/renewal_batch.h"

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;

constexpr Instant start_of_renewals = Instant{} + 1h;

TEST(RenewalBatch, SendsAtOnceAfterAPauseAndOtherwiseOnceInAnInterval) {
    RenewalBatch batch;
    batch.add([] {}, false);
    EXPECT_EQ(batch.take_due(start_of_renewals).size(), 1U);
    EXPECT_EQ(batch.deadline(), never);
    batch.add([] {}, false);
    batch.add([] {}, false);
    EXPECT_TRUE(batch.take_due(start_of_renewals + RenewalBatch::interval - 1ms).empty());
    EXPECT_EQ(batch.take_due(start_of_renewals + RenewalBatch::interval).size(), 2U);
    batch.add([] {}, false);
    batch.add([] {}, true);
    EXPECT_EQ(batch.take_due(start_of_renewals + RenewalBatch::interval).size(), 2U);
}

TEST(RenewalPattern, AClientThatWaitsForEachReplyIsNotDelayed) {
    RenewalPattern rhythm;
    for (int i = 0; i < 100; ++i)
        EXPECT_FALSE(rhythm.may_wait(start_of_renewals + i * 1ms, 0));
}

TEST(RenewalPattern, PeriodicAndPipelinedKeepAlivesMayWait) {
    RenewalPattern rhythm;
    EXPECT_FALSE(rhythm.may_wait(start_of_renewals, 0));
    EXPECT_TRUE(rhythm.may_wait(start_of_renewals + 1s, 0));
    EXPECT_FALSE(rhythm.may_wait(start_of_renewals + 1001ms, 0));
    EXPECT_TRUE(rhythm.may_wait(start_of_renewals + 1002ms, 1));
    EXPECT_TRUE(rhythm.may_wait(start_of_renewals + 1003ms, 0));
}

}  // namespace
}  // namespace kvbus::etcd
