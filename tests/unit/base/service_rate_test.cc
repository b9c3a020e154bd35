#include "base/queues/service_rate.h"

#include <gtest/gtest.h>

namespace kvbus {
namespace {

class ServiceRates : public ::testing::Test {
  protected:
    static constexpr Duration period = std::chrono::seconds{1};
    static constexpr std::uint64_t sample_min = 100;

    std::uint64_t after_two_quarters(std::uint64_t served_in_each) {
        rate_.measure(now_);
        for (int quarter = 0; quarter < 2; ++quarter) {
            rate_.note_served(served_in_each);
            rate_.measure(now_ += period / 4);
        }
        return rate_.per_second();
    }

    ServiceRate rate_{period, sample_min};
    Instant now_{std::chrono::hours{1}};
};

TEST_F(ServiceRates, OnlyALargeSampleShortensThePeriodAlsoAfterAReset) {
    EXPECT_EQ(after_two_quarters(sample_min), 4 * sample_min);
    rate_.reset();
    EXPECT_EQ(after_two_quarters(sample_min - 1), 0U);
    rate_.reset();
    EXPECT_EQ(after_two_quarters(sample_min), 4 * sample_min);
}

}  // namespace
}  // namespace kvbus
