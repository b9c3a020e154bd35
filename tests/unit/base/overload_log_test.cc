#include "base/queues/overload_log.h"

#include <gmock/gmock.h>

namespace kvbus {
namespace {

class Overloads : public ::testing::Test {
  protected:
    void refuse(Refusal reason, int count) {
        for (int each = 0; each < count; ++each)
            log_.note_refusal(reason, [&] { return "call " + std::to_string(++described_); });
    }
    // Returns what was logged.
    std::string tick_after(Duration time) {
        ::testing::internal::CaptureStderr();
        log_.tick(now_ += time);
        return ::testing::internal::GetCapturedStderr();
    }
    [[nodiscard]] OverloadLog::Figures figures() const {
        OverloadLog::Figures all;
        log_.add_to(all);
        return all;
    }

    OverloadLog log_{"the API"};
    Instant now_{std::chrono::hours{1}};
    int described_ = 0;
};

TEST_F(Overloads, EachReasonGetsOneLineInAPeriod) {
    using ::testing::HasSubstr;
    tick_after({});
    refuse(Refusal::backlog, 3);
    refuse(Refusal::workers, 1);
    const std::string lines = tick_after({});
    EXPECT_THAT(lines, HasSubstr("the API refuses call 1: the queue of its connection is growing"));
    EXPECT_THAT(lines, HasSubstr("(reason backlog; 3 since the last such line)"));
    EXPECT_THAT(lines, HasSubstr("call 2: the worker threads have too many jobs (reason workers; 1 since"));

    refuse(Refusal::backlog, 100);
    EXPECT_EQ(tick_after(OverloadLog::period), "");
    refuse(Refusal::backlog, 1);
    EXPECT_THAT(tick_after({}), HasSubstr("(reason backlog; 101 since"));
    EXPECT_EQ(described_, 3);
}

TEST_F(Overloads, RecentFiguresLastForTwoPeriods) {
    constexpr auto stall = static_cast<std::size_t>(Refusal::stall);
    tick_after({});
    refuse(Refusal::stall, 2);
    log_.note_wait(std::chrono::seconds{3});
    log_.note_wait(std::chrono::seconds{1});
    log_.note_busy(1000);
    tick_after(OverloadLog::period);
    EXPECT_EQ(figures().recent_refusals[stall], 2U);
    EXPECT_EQ(figures().wait_us, 3'000'000U);
    EXPECT_EQ(figures().busy_permille, 1000U);
    tick_after(OverloadLog::period);
    EXPECT_EQ(figures().refusals[stall], 2U);
    EXPECT_EQ(figures().recent_refusals[stall] + figures().wait_us + figures().busy_permille, 0U);
}

TEST_F(Overloads, FiguresOfSeveralLogsAddTheCountsAndKeepThePeaks) {
    constexpr auto stall = static_cast<std::size_t>(Refusal::stall);
    refuse(Refusal::stall, 2);
    log_.note_wait(std::chrono::microseconds{30});
    log_.note_busy(900);
    OverloadLog other("the node");
    other.note_refusal(Refusal::stall, [] { return "a call"; });
    other.note_wait(std::chrono::microseconds{10});
    other.note_busy(100);

    OverloadLog::Figures all = figures();
    other.add_to(all);
    EXPECT_EQ(all.refusals[stall], 3U);
    EXPECT_EQ(all.recent_refusals[stall], 3U);
    EXPECT_EQ(all.wait_us, 30U);
    EXPECT_EQ(all.busy_permille, 900U);
}

}  // namespace
}  // namespace kvbus
