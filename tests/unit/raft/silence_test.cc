// Early elections after the silence of a steady leader, and none for a node's own stall (raft/silence.h).
#include "support.h"

namespace kvbus::raft::test {
namespace {

constexpr Config watchful{.stall_min = milliseconds{150}, .leader_timeout = milliseconds{350}};

class SilenceTest : public testing::Test {
  protected:
    SilenceTest() { hear_leader(); }

    void hear_leader() { node.ask(three, 2, Heartbeat{.commit = {}, .round = 1}); }
    bool campaigns_within(Duration duration) {
        node.pass(duration);
        return !node.sent<VoteRequest>().empty();
    }
    bool grants(bool pre) {
        node.ask(two, 3, VoteRequest{.pre = pre, .last = {}});
        return node.only<VoteReply>(two).body.granted;
    }

    Subject node{{.config = watchful}};
};

TEST_F(SilenceTest, OfASteadyLeaderStartsAPreVoteEarly) {
    EXPECT_FALSE(campaigns_within(milliseconds{349}));
    EXPECT_TRUE(campaigns_within(milliseconds{1}));
    EXPECT_EQ(node.term(), 2U);
}

TEST_F(SilenceTest, VotersTakeTurns) {
    node = Subject({.self = 2, .config = watchful});
    hear_leader();
    EXPECT_FALSE(campaigns_within(milliseconds{360}));
    EXPECT_TRUE(campaigns_within(milliseconds{10}));
}

TEST_F(SilenceTest, AVoterThatMissesTheLeaderTooAgreesAndHoldsBack) {
    node.pass(milliseconds{299});
    EXPECT_FALSE(grants(true));
    node.pass(milliseconds{40});
    EXPECT_TRUE(grants(true));
    EXPECT_FALSE(campaigns_within(milliseconds{40}));
    EXPECT_TRUE(grants(false));
}

TEST_F(SilenceTest, ALeaderThatStalledLatelyGetsTheWholeElectionTimeout) {
    node.pass(milliseconds{150});
    hear_leader();
    EXPECT_FALSE(campaigns_within(timeout_min - milliseconds{1}));
    EXPECT_FALSE(grants(true));

    for (Duration calm{}; calm <= 10 * timeout_max; calm += heartbeat) {
        hear_leader();
        node.pass(heartbeat);
    }
    EXPECT_TRUE(campaigns_within(milliseconds{300}));
}

TEST_F(SilenceTest, EarlyPreVotesThatFailDoNotMoveTheElectionTimeout) {
    Subject older;
    older.ask(three, 2, Heartbeat{.commit = {}, .round = 1});
    EXPECT_TRUE(campaigns_within(timeout_min));
    EXPECT_EQ(node.deadline(), older.deadline());
}

TEST_F(SilenceTest, AFollowerDoesNotBlameTheLeaderForItsOwnStall) {
    node.stall(5 * timeout_max);
    EXPECT_EQ(node.leader(), three);
    EXPECT_FALSE(campaigns_within(milliseconds{400}));
    EXPECT_TRUE(campaigns_within(timeout_max));
}

TEST_F(SilenceTest, AFollowerThatAlwaysStallsCampaignsInTheEnd) {
    for (int i = 0; i < 14; ++i)
        node.stall(timeout_max);
    EXPECT_EQ(node.kind(), RoleKind::pre_candidate);
}

TEST_F(SilenceTest, ALeaderIsExcusedForOneStallUntilItHearsAQuorum) {
    node.become_leader();
    node.stall(timeout_max);
    node.acknowledge(two, 1);
    node.stall(timeout_max);
    EXPECT_EQ(node.kind(), RoleKind::leader);
    node.stall(timeout_max);
    EXPECT_EQ(node.kind(), RoleKind::follower);
}

}  // namespace
}  // namespace kvbus::raft::test
