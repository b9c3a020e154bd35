#include "base/latencies.h"

#include <gtest/gtest.h>

namespace kvbus {
namespace {

using namespace std::chrono_literals;

TEST(Latencies, ABoundBelongsToItsOwnBucket) {
    EXPECT_EQ(bucket_of_latency(-1s), 0U);
    EXPECT_EQ(bucket_of_latency(125us), 0U);
    EXPECT_EQ(bucket_of_latency(125us + 1ns), 1U);
    EXPECT_EQ(bucket_of_latency(1ms), 3U);
    EXPECT_EQ(bucket_of_latency(8192ms), 16U);
    EXPECT_EQ(bucket_of_latency(8193ms), 17U);
    EXPECT_EQ(bucket_of_latency(24h), 17U);
}

TEST(Latencies, AQuantileLiesWithinItsBucket) {
    Latencies latencies;
    EXPECT_EQ(quantile(latencies, 0.5), std::nullopt);
    record(latencies, 900us, 90);
    record(latencies, 1min, 10);
    EXPECT_EQ(quantile(latencies, 0.45), 750us);
    EXPECT_EQ(quantile(latencies, 0.99), 8192ms);
    EXPECT_EQ(latencies.sum_us, 600'081'000U);
}

TEST(Latencies, ADifferenceSurvivesARestart) {
    Latencies before;
    record(before, 1ms, 5);
    Latencies now = before;
    record(now, 4ms, 2);
    EXPECT_EQ(count_of(since(now, before)), 2U);
    EXPECT_EQ(count_of(since(before, now)), 5U);
    EXPECT_EQ(count_of(since(now, {})), 7U);
}

}  // namespace
}  // namespace kvbus
