#include "kvctl/undo/times.h"

#include <gtest/gtest.h>

namespace kvbus::kvctl {
namespace {

using namespace std::chrono_literals;

TEST(RevisionTimes, TakeTheEarliestReportAndTheEarlierRevision) {
    RevisionTimes times;
    times.add({{}, {{Revision{5}, 90s, 90s}, {Revision{8}, 61s, 60s}, {Revision{9}, 10s, 10s}}}, 100s);
    times.add({{}, {{Revision{3}, 95s, 95s}, {Revision{9}, 2s, 1s}}}, 100s);  // it was cut off
    EXPECT_EQ(times.time_of(Revision{3}), std::nullopt);
    EXPECT_EQ(times.time_of(Revision{7}), 40s);
    EXPECT_EQ(times.time_of(Revision{9}), 90s);
    EXPECT_EQ(times.time_of(Revision{10}), std::nullopt);
    EXPECT_EQ(times.revision_at(4s), std::nullopt);
    EXPECT_EQ(times.revision_at(39'500ms), Revision{5});
    EXPECT_EQ(times.revision_at(40s), Revision{8});
    EXPECT_EQ(times.revision_at(100s), Revision{9});
}

TEST(Moments, AreNeverInTheFutureUnlessTheyHaveADate) {
    const Moment now = parse_moment("2026-03-10T12:00:00", {}).value();
    EXPECT_EQ(parse_moment("1h30m", now), now - 90min);
    EXPECT_EQ(parse_moment("11:15", now), now - 45min);
    EXPECT_EQ(parse_moment("12:00:01", now), now - 24h + 1s);
    EXPECT_EQ(parse_moment("1970-01-01T00:00:02Z", now), 2s);
    EXPECT_EQ(parse_moment("2d", now), now - 48h);
    EXPECT_EQ(parse_moment("1d12h", now), now - 36h);
    EXPECT_EQ(parse_moment("2026-03-10", now), now - 12h);
    for (const char* text :
         {"", "10", "-5m", "25:00", "yesterday", "d", "1dd", "1d2", "99999999999d", "2026-02-30"})
        EXPECT_EQ(parse_moment(text, now), std::nullopt) << text;
}

}  // namespace
}  // namespace kvbus::kvctl
