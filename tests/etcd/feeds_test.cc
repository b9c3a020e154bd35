#include "etcd/watch/feeds.h"

#include <algorithm>
#include <deque>

#include <gmock/gmock.h>

#include "base/random.h"

namespace kvbus::etcd {
namespace {

class FeedTest : public testing::Test {
  protected:
    struct Watching {
        std::shared_ptr<Subscriber> subscriber;
        std::weak_ptr<Feed> own;
        std::vector<std::uint64_t> revisions{};
        Code end = Code::ok;
        bool must_restart = false;
    };

    Watching& subscribe(const std::string& credential = "alice", unsigned options = 0) {
        Watching& watch = watches.emplace_back();
        watch.subscriber = std::make_shared<Subscriber>(Subscriber{[&watch](const Result<FeedBatch>& batch) {
            if (!batch) return void(watch.end = batch.error().code);
            for (const WatchEvent& event : batch->events)
                watch.revisions.push_back(event.kv.mod_revision.value);
        }});
        watch.subscriber->restart = [&watch] { watch.must_restart = true; };
        const auto feed = std::make_shared<Feed>(feeds, Feeds::Key{credential, "k", "", options});
        feed->add(watch.subscriber);
        watch.own = feed;
        return watch;
    }
    // One event at each revision from `from` to before `next`.
    static void deliver(const Watching& watch, std::uint64_t from, std::uint64_t next,
                        std::uint64_t present) {
        FeedBatch batch{{.header = {.revision = Revision{present}}, .next = Revision{next}}};
        for (; from < next; ++from)
            batch.events.push_back({.kv = {.key = "k", .mod_revision = Revision{from}}});
        watch.own.lock()->deliver(batch);
    }

    Feeds feeds;
    std::deque<Watching> watches;
};

TEST_F(FeedTest, EqualWatchesEndUpOnOneFeedThatLastsAsLongAsAnyOfThem) {
    Watching &first = subscribe(), &second = subscribe();
    deliver(first, 5, 5, 4);
    deliver(second, 5, 5, 4);
    EXPECT_TRUE(second.own.expired());
    first.subscriber.reset();
    deliver(first, 5, 7, 6);
    EXPECT_THAT(second.revisions, testing::ElementsAre(5, 6));
    EXPECT_THAT(first.revisions, testing::IsEmpty());
    second.subscriber.reset();
    EXPECT_TRUE(feeds.open.empty());
}

TEST_F(FeedTest, NothingIsSharedAcrossCredentialsOrOptions) {
    for (Watching* watch : {&subscribe(), &subscribe("bob"), &subscribe("alice", 1)})
        deliver(*watch, 5, 5, 4);
    EXPECT_EQ(feeds.open.size(), 3U);
}

TEST_F(FeedTest, ASubscriberThatHasMovedAsksForItselfAfterAnError) {
    Watching &first = subscribe(), &second = subscribe();
    deliver(first, 5, 5, 4);
    deliver(second, 5, 5, 4);
    first.own.lock()->deliver(Error{Code::compacted});
    EXPECT_EQ(first.end, Code::compacted);
    EXPECT_EQ(second.end, Code::ok);
    EXPECT_TRUE(second.must_restart);
    EXPECT_TRUE(feeds.open.empty());
}

TEST_F(FeedTest, NoSubscriberMissesAnEventHoweverFeedsAdvance) {
    Random random(1);
    std::vector<std::uint64_t> starts, cursors;
    constexpr std::uint64_t end = 300;
    for (std::uint64_t present = 1; present < end; ++present) {
        subscribe();
        cursors.push_back(starts.emplace_back(1 + random.below(present + 1)));
        for (std::size_t i = 0; i < watches.size(); ++i) {
            if (watches[i].own.expired() || (present + 1 < end && random.below(3) != 0)) continue;
            const std::uint64_t next =
                present + 1 < end ? std::min(present + 1, cursors[i] + random.below(50)) : end;
            deliver(watches[i], std::exchange(cursors[i], next), next, present);
        }
    }
    for (std::size_t i = 0; i < watches.size(); ++i) {
        std::uint64_t expected = starts[i];
        for (const std::uint64_t revision : watches[i].revisions) {
            ASSERT_LE(revision, expected) << "a gap for watch " << i;
            expected += revision == expected ? 1 : 0;
        }
        EXPECT_EQ(expected, end) << "watch " << i;
    }
    EXPECT_EQ(std::ranges::count_if(watches, [](const Watching& each) { return !each.own.expired(); }), 1);
}

}  // namespace
}  // namespace kvbus::etcd
