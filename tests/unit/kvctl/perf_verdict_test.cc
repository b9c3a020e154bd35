#include "kvctl/monitor/perf_verdict.h"

#include <gtest/gtest.h>

namespace kvbus::kvctl {
namespace {

using namespace std::chrono_literals;

TEST(PerfVerdict, EachBoundAloneFailsTheCheck) {
    EXPECT_TRUE(passes({1000, 900, 100ms, 500ms, 0}));
    EXPECT_FALSE(passes({1000, 899, 100ms, 500ms, 0}));
    EXPECT_FALSE(passes({1000, 900, 101ms, 500ms, 0}));
    EXPECT_FALSE(passes({1000, 900, 100ms, 501ms, 0}));
    EXPECT_FALSE(passes({1000, 900, 100ms, 500ms, 1}));
}

TEST(PerfVerdict, NamesEachFigureWithItsBound) {
    const PerfFigures figures{.rate = 150, .throughput = 149, .p99 = 2500us, .slowest = 2s};
    EXPECT_EQ(verdict_text(figures, Format::simple),
              "PASS: Throughput is 149 writes/s (at least 135)\n"
              "PASS: 99th percentile is 2.5ms (at most 100ms)\n"
              "FAIL: Slowest write is 2s (at most 500ms)\n"
              "PASS: Error count is 0 (at most 0)\n"
              "FAIL\n");
    EXPECT_EQ(verdict_text(figures, Format::json),
              R"({"writes_per_second":149,"p99_us":2500,"slowest_us":2000000,"errors":0,"pass":false})"
              "\n");
}

}  // namespace
}  // namespace kvbus::kvctl
