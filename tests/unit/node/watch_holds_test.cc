// Idle watches wait beyond their timeouts while their connection has a hold, and no longer.
#include <gmock/gmock.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class HeldWatches : public ::testing::Test {
  protected:
    void SetUp() override {
        cluster.elect(1);
        write(machine::Put{"other", "v"});
        EXPECT_FALSE(hold()) << "a new hold";
        watch("idle");
    }

    void write(machine::Change change) {
        cluster.request(1, "writer", {.id = 1, .body = machine::without_session(std::move(change))});
        cluster.advance(60ms);
    }
    void watch(std::string_view key, const std::string& client = "c", bool may_be_held = true) {
        const wire::WatchRequest request{.key = key, .from = Revision{3}, .may_be_held = may_be_held};
        cluster.request(2, client, {.id = 5, .timeout_ms = 5000, .body = request});
        cluster.settle();
    }
    bool hold(bool restarts = false) {
        cluster.request(2, "c", {.id = 1, .body = wire::HoldWatchesRequest{restarts}});
        cluster.settle();
        return std::get<wire::HoldWatchesReply>(cluster.replies(2, "c").back().body).goes_on;
    }
    std::uint64_t waiting() { return cluster.node(2).status(cluster.now()).watches; }
    wire::WatchReply answer() {
        const auto replies = cluster.replies(2, "c");
        EXPECT_EQ(replies.size(), 1U);
        EXPECT_EQ(waiting(), 0U);
        return replies.empty() ? wire::WatchReply{} : std::get<wire::WatchReply>(replies[0].body);
    }

    Cluster cluster{3};
};

TEST_F(HeldWatches, WaitAsLongAsTheHoldIsRenewedAndGetTheirEvent) {
    for (int i = 0; i < 8; ++i) {
        cluster.advance(5s);
        ASSERT_TRUE(hold());
        ASSERT_EQ(waiting(), 1U);
    }
    write(machine::Put{"idle", "v"});
    EXPECT_EQ(answer().events.size(), 1U);
}

TEST_F(HeldWatches, DoNotKeepOtherWatchesWaiting) {
    watch("idle", "c", false);
    watch("idle", "client without a hold");
    ASSERT_EQ(waiting(), 3U);
    cluster.advance(5100ms);
    EXPECT_EQ(waiting(), 1U);
}

TEST_F(HeldWatches, OfAClientThatIsGoneAreReleased) {
    cluster.advance(14s);
    EXPECT_EQ(waiting(), 1U);
    cluster.advance(3s);
    EXPECT_EQ(answer().next, Revision{3});
    EXPECT_FALSE(hold());
}

TEST_F(HeldWatches, AreAnsweredAfterARestartWhileLaterOnesWait) {
    EXPECT_FALSE(hold(true));
    watch("idle");
    cluster.advance(7s);
    EXPECT_EQ(cluster.replies(2, "c").size(), 1U);
    EXPECT_EQ(waiting(), 1U);
}

TEST_F(HeldWatches, AreAnsweredWhenAReplyWasLost) {
    cluster.reply_port(2).lossy.insert("c");
    EXPECT_FALSE(hold());
    cluster.advance(1100ms);
    EXPECT_TRUE(answer().events.empty());
}

TEST_F(HeldWatches, AreAnsweredByANodeWithoutALeader) {
    cluster.cut(2);
    cluster.advance(2s);
    EXPECT_FALSE(hold());
    cluster.advance(1100ms);
    EXPECT_EQ(waiting(), 0U);
}

TEST_F(HeldWatches, AreAnsweredOnceWhenTheLeaderIsLost) {
    cluster.cut(2);
    cluster.advance(3s);
    EXPECT_EQ(answer().next, Revision{3});
    watch("idle");
    cluster.advance(3s);
    EXPECT_EQ(waiting(), 1U);
}

TEST_F(HeldWatches, GetANewCursorBeforeCompactionReachesTheOldOne) {
    for (int i = 0; i < 10; ++i)
        write(machine::Put{"other", "v"});
    EXPECT_TRUE(hold());
    write(machine::Compact{Revision{2}});
    EXPECT_FALSE(hold());
    cluster.advance(1100ms);
    EXPECT_EQ(answer().next, Revision{13});
}

class CompactedCursor : public HeldWatches, public ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(WithAndWithoutWaiting, CompactedCursor, ::testing::Bool());

TEST_P(CompactedCursor, ARepeatedRequestMakesTheNodeAnswerTheWaitingOnes) {
    watch("idle", "c", false);
    watch("idle", "another client");
    watch("another key");
    for (int i = 0; i < 5000; ++i)  // beyond the failover window
        cluster.request(1, "writer", {.id = 1, .body = machine::without_session(machine::Put{"other", "v"})});
    write(machine::Compact{Revision{5002}});
    cluster.advance(2s);
    const wire::WatchRequest again{
        .key = "idle", .from = Revision{3}, .no_wait = GetParam(), .resumes = true};
    cluster.request(2, "c", {.id = 6, .body = again});
    cluster.settle();

    const auto replies = cluster.replies(2, "c");
    ASSERT_EQ(replies.size(), 3U);
    EXPECT_EQ(std::get<Error>(replies[0].body).code, Code::compacted);
    EXPECT_EQ(std::get<wire::WatchReply>(replies[1].body).next, Revision{5003});
    EXPECT_EQ(std::get<wire::WatchReply>(replies[2].body).next, Revision{5003});
    EXPECT_EQ(waiting(), 2U);
}

}  // namespace
}  // namespace kvbus::node::testing
