#include "launcher/exports/forecast.h"

#include <gtest/gtest.h>

namespace kvbus::launcher {
namespace {

using std::chrono::seconds;

TEST(ExportForecast, CountsTheDiskAndTheKeys) {
    EXPECT_TRUE(check_duration({2'000'000'000, 200'000}, 200e6, seconds{20}).ok());
    EXPECT_EQ(
        check_duration({2'000'000'000, 200'000}, 100e6, seconds{20}).error().message,
        "an export of 1907 MiB would take about 22 s on this disk, which is longer than --export-db-timeout");
    EXPECT_FALSE(check_duration({2'000'000'000, 20'000'000}, 200e6, seconds{20}).ok());
}

TEST(ExportForecast, GivesUpEarlyOnlyWhenFarBehind) {
    EXPECT_FALSE(will_miss_deadline(0, 100, seconds{1}, seconds{20}));
    EXPECT_FALSE(will_miss_deadline(12, 100, seconds{3}, seconds{20}));
    EXPECT_TRUE(will_miss_deadline(9, 100, seconds{3}, seconds{20}));
    EXPECT_TRUE(will_miss_deadline(99, 100, seconds{21}, seconds{20}));
}

}  // namespace
}  // namespace kvbus::launcher
