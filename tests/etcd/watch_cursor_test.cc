#include "etcd/watch/watch_cursor.h"

#include <gmock/gmock.h>

#include "base/random.h"

namespace kvbus::etcd {
namespace {

using testing::ElementsAre;
using Revisions = std::vector<std::uint64_t>;

struct StepWithBatch : WatchCursor::Step {
    std::vector<EncodedEvent> batch;
};

StepWithBatch advance(WatchCursor& cursor, const Revisions& revisions, std::uint64_t next,
                      Revision last = {}) {
    std::vector<WatchEvent> events;
    for (const std::uint64_t revision : revisions)
        events.push_back({.kv = {.key = "k", .mod_revision = Revision{revision}}});
    std::vector<EncodedEvent> batch = encode_events(events);
    return {cursor.advance(batch, Revision{next}, last), std::move(batch)};
}

std::vector<Revisions> sent_revisions(const WatchCursor::Step& step) {
    std::vector<Revisions> replies;
    for (const WatchCursor::Reply& reply : step.replies) {
        pb::WatchReply decoded;
        std::string scratch;
        EXPECT_TRUE(decoded.ParseFromString(std::string(reply.concatenated(scratch))));
        replies.emplace_back();
        for (const pb::Event& event : decoded.events())
            replies.back().push_back(event.kv().mod_revision());
        EXPECT_EQ(reply.revision.value, replies.back().back());
    }
    return replies;
}

TEST(WatchCursor, BatchesHistoryAndSendsLaterRevisionsSingly) {
    WatchCursor cursor({}, Revision{2}, Revision{3});
    EXPECT_THAT(sent_revisions(advance(cursor, {2, 3, 4, 4, 5}, 6)),
                ElementsAre(Revisions{2, 3}, Revisions{4, 4}, Revisions{5}));
}

TEST(WatchCursor, HoldsARevisionBackUntilItIsWhole) {
    WatchCursor cursor({}, Revision{2}, Revision{1});
    EXPECT_THAT(sent_revisions(advance(cursor, {2, 3}, 3)), ElementsAre(Revisions{2}));
    EXPECT_THAT(sent_revisions(advance(cursor, {3}, 3)), ElementsAre());
    EXPECT_THAT(sent_revisions(advance(cursor, {}, 4)), ElementsAre(Revisions{3, 3}));
}

TEST(WatchCursor, MeasuresALargeRevisionInsteadOfKeepingIt) {
    const Revisions many(20'000, 3);
    WatchCursor cursor({}, Revision{3}, Revision{1});
    EXPECT_THAT(sent_revisions(advance(cursor, many, 3)), ElementsAre());
    cursor.discard_partial_revision();
    EXPECT_THAT(sent_revisions(advance(cursor, many, 3)), ElementsAre());
    EXPECT_EQ(cursor.measured(), nullptr);
    EXPECT_THAT(sent_revisions(advance(cursor, {3, 4}, 5)), ElementsAre());
    cursor.discard_partial_revision();
    ASSERT_NE(cursor.measured(), nullptr);
    EXPECT_EQ(cursor.measured()->events, many.size() + 1);
    const std::size_t each =
        encode_events({{.kv = {.key = "k", .mod_revision = Revision{3}}}}).front().field.size();
    EXPECT_EQ(cursor.measured()->bytes, (many.size() + 1) * each);
    cursor.skip_measured();
    EXPECT_THAT(sent_revisions(advance(cursor, {4}, 5)), ElementsAre(Revisions{4}));
}

TEST(WatchCursor, SkipsWhatASharedFeedRepeats) {
    WatchCursor cursor({}, Revision{5}, Revision{1});
    EXPECT_THAT(sent_revisions(advance(cursor, {3, 4}, 4)), ElementsAre());
    EXPECT_THAT(sent_revisions(advance(cursor, {4, 5}, 6)), ElementsAre(Revisions{5}));
}

// As a stream does it: the watch begins again after a cut, and whenever it likes.
TEST(WatchCursor, SendsEachEventOnceAcrossCutsAndRestarts) {
    Random random{1};
    for (int round = 0; round < 1000; ++round) {
        Revisions history, seen;
        for (std::uint64_t revision = 2; revision < 20; ++revision)
            history.insert(history.end(), random.below(4), revision);
        WatchCursor cursor({}, Revision{2}, Revision{random.below(20)});
        for (auto place = history.begin(); cursor.next() < Revision{20};) {
            const auto end = place + std::min<std::ptrdiff_t>(history.end() - place,
                                                              static_cast<std::ptrdiff_t>(random.below(6)));
            const Revision last{random.below(3) == 0 ? cursor.next().value - 1 + random.below(3) : 0};
            const auto step = advance(cursor, {place, end}, end == history.end() ? 20 : *end, last);
            for (const Revisions& reply : sent_revisions(step)) {
                ASSERT_TRUE(seen.empty() || seen.back() < reply.front());
                ASSERT_TRUE(!last || reply.back() <= last.value);
                seen.insert(seen.end(), reply.begin(), reply.end());
            }
            place = end;
            if (!step.was_cut && random.below(5) != 0) continue;
            cursor.discard_partial_revision();
            place = std::ranges::lower_bound(history, cursor.next().value);
        }
        ASSERT_EQ(seen, history);
    }
}

}  // namespace
}  // namespace kvbus::etcd
