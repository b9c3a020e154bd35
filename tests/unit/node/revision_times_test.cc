// The times at which a node has applied revisions.
#include "node/history/revision_times.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace kvbus::node {
namespace {

TEST(RevisionTimes, ABurstIsOneSpanAndAPauseBeginsAnother) {
    using namespace std::chrono_literals;
    RevisionTimes times;
    const Instant start{};
    for (const auto& [time, revision] : {std::pair{0ms, 7}, {10ms, 8}, {60ms, 9}, {500ms, 9}, {900ms, 12}})
        times.note(start + time, Revision(revision));
    using Span = wire::RevisionSpan;
    EXPECT_THAT(times.timeline(start + 1s).spans,
                ::testing::ElementsAre(Span{Revision{7}, 1000ms, 1000ms}, Span{Revision{9}, 990ms, 940ms},
                                       Span{Revision{12}, 100ms, 100ms}));
}

TEST(RevisionTimes, StayBoundedAndWithinAHundredthOfTheirAge) {
    using std::chrono::milliseconds;
    constexpr milliseconds step{130};
    constexpr std::int64_t writes = 700'000;  // a day
    RevisionTimes times;
    for (std::int64_t write = 0; write <= writes; ++write)
        times.note(Instant{} + write * step, Revision(write + 1));
    const wire::Timeline timeline = times.timeline(Instant{} + writes * step);
    EXPECT_LE(timeline.spans.size(), RevisionTimes::spans_max);
    for (const wire::RevisionSpan& span : timeline.spans) {
        EXPECT_EQ(span.last_age, (writes + 1 - static_cast<std::int64_t>(span.last.value)) * step);
        EXPECT_LE(span.first_age - span.last_age, span.last_age / 100);
    }
}

}  // namespace
}  // namespace kvbus::node
