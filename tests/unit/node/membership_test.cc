// Members that come and go in a cluster of nodes: through any of them, and though leaders change meanwhile.
#include "raft/membership.h"

#include <string>

#include <gmock/gmock.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class Membership : public ::testing::Test {
  protected:
    Membership() { cluster.elect(1); }

    // The answer, if there is one within the time.
    std::vector<wire::Reply> ask(int node, const MemberChange& change, Duration time = seconds{1}) {
        cluster.request(node, "operator", {.id = ++id_, .timeout_ms = 800, .body = change});
        cluster.advance(time);
        return cluster.replies(node, "operator");
    }
    [[nodiscard]] static MemberChange adding(int node) {
        const std::string name = "n" + std::to_string(node);
        return {.kind = MemberChangeKind::add,
                .member = NodeId{static_cast<std::uint64_t>(node)},
                .name = name,
                .peer_url = "tcp://" + name + ":4371"};
    }
    void write(int node) {
        cluster.request(node, "writer", put(++id_, "key", "value", no_session, 0));
        cluster.advance(milliseconds{20});
        ASSERT_THAT(cluster.replies(node, "writer"), SizeIs(1));
    }
    [[nodiscard]] const std::vector<NodeId>& voters(int node) {
        return cluster.node(node).core().applied_membership().voters;
    }

    Cluster cluster{3};

  private:
    std::uint64_t id_ = 0;
};

TEST_F(Membership, ANewNodeJoinsThroughAFollowerAndVotesOnceItHasCaughtUp) {
    write(1);
    const int fourth = cluster.join();
    cluster.advance(seconds{2});
    EXPECT_FALSE(cluster.node(fourth).serving()) << "nobody knows it yet";
    cluster.request(fourth, "early", get(1, "key", true));
    cluster.advance(milliseconds{1});
    const auto refused = cluster.replies(fourth, "early");
    ASSERT_EQ(error_in(refused).code, Code::unavailable) << "not that there is no such key";

    const auto replies = ask(3, adding(fourth));
    ASSERT_EQ(error_in(replies).code, Code::ok);
    EXPECT_THAT(std::get<wire::MembersReply>(replies[0].body).members, SizeIs(4));
    cluster.advance(seconds{1});
    EXPECT_THAT(voters(fourth), SizeIs(4));
    EXPECT_TRUE(cluster.node(fourth).serving());
    EXPECT_EQ(version_of(cluster, fourth, "key"), 1U);
}

TEST_F(Membership, ALearnerSaysInItsStatusThatItIsOne) {
    const auto status = [&](int node) { return cluster.node(node).status(cluster.now()); };
    const int fourth = cluster.join();
    MemberChange add = adding(fourth);
    add.stays_learner = true;
    ASSERT_EQ(error_in(ask(1, add, seconds{2})).code, Code::ok);
    EXPECT_TRUE(status(fourth).is_learner);
    EXPECT_EQ(status(fourth).role, "follower");
    EXPECT_FALSE(status(2).is_learner);

    ASSERT_EQ(error_in(ask(1, {.kind = MemberChangeKind::promote, .member = add.member})).code, Code::ok);
    EXPECT_FALSE(status(fourth).is_learner);
}

TEST_F(Membership, AJoinedNodeFindsItsPlaceAgainAfterACrash) {
    const int fourth = cluster.join();
    ASSERT_EQ(error_in(ask(1, adding(fourth))).code, Code::ok);
    cluster.advance(seconds{1});
    cluster.restart(fourth);
    cluster.advance(seconds{1});
    write(1);
    EXPECT_EQ(version_of(cluster, fourth, "key"), 1U);
}

TEST_F(Membership, WhoIsRemovedIsToldAndTheOthersGoOn) {
    ASSERT_EQ(error_in(ask(2, {.kind = MemberChangeKind::remove, .member = NodeId{3}})).code, Code::ok);
    EXPECT_TRUE(cluster.node(3).is_removed());
    EXPECT_FALSE(cluster.node(3).serving());
    EXPECT_FALSE(cluster.node(1).is_removed());
    EXPECT_THAT(voters(2), ElementsAre(NodeId{1}, NodeId{2}));
    write(2);
}

// It was away when that happened, and everything that it knows says otherwise.
TEST_F(Membership, WhoWasRemovedWhileItWasAwayLearnsItWhenItComesBack) {
    cluster.cut(3);
    ASSERT_EQ(error_in(ask(1, {.kind = MemberChangeKind::remove, .member = NodeId{3}})).code, Code::ok);
    cluster.advance(seconds{40});
    EXPECT_FALSE(cluster.node(3).is_removed());
    const auto term = cluster.node(1).core().role().term;
    cluster.heal();
    cluster.advance(seconds{7});
    EXPECT_TRUE(cluster.node(3).is_removed());
    EXPECT_EQ(cluster.node(1).core().role().term, term) << "nor did it disturb anybody";
}

TEST_F(Membership, ALeaderThatIsRemovedHandsOver) {
    ASSERT_EQ(error_in(ask(1, {.kind = MemberChangeKind::remove, .member = NodeId{1}})).code, Code::ok);
    EXPECT_TRUE(cluster.node(1).is_removed());
    write(2);
}

TEST_F(Membership, AnotherLeaderIsToBeHad) {
    ASSERT_EQ(error_in(ask(2, {.kind = MemberChangeKind::lead, .member = NodeId{3}})).code, Code::ok);
    EXPECT_EQ(cluster.node(3).core().role().kind, raft::RoleKind::leader);
    EXPECT_EQ(error_in(ask(2, {.kind = MemberChangeKind::lead, .member = NodeId{3}})).code, Code::ok);
    EXPECT_EQ(error_in(ask(2, {.kind = MemberChangeKind::lead, .member = NodeId{9}})).code,
              Code::invalid_argument);
}

TEST_F(Membership, AChangeThatTheLeaderRefusesIsAnsweredThroughAFollowerToo) {
    for (const int node : {1, 2})
        EXPECT_EQ(error_in(ask(node, {.kind = MemberChangeKind::remove, .member = NodeId{9}})).code,
                  Code::member_not_found);
    EXPECT_THAT(voters(1), SizeIs(3));
}

TEST_F(Membership, AChangeWaitsForAVoterThatHasJustReturned) {
    cluster.cut(2);
    cluster.advance(milliseconds{600});
    const MemberChange removal{.kind = MemberChangeKind::remove, .member = NodeId{3}};
    for (const int node : {1, 3})
        EXPECT_EQ(error_in(ask(node, removal)).code, Code::quorum_at_risk);

    EXPECT_THAT(ask(1, removal, milliseconds{150}), IsEmpty());
    cluster.heal();
    cluster.advance(milliseconds{600});
    EXPECT_EQ(error_in(cluster.replies(1, "operator")).code, Code::ok);
    EXPECT_THAT(voters(1), SizeIs(2));
}

TEST_F(Membership, WithoutALeaderNothingChangesAndThatIsSaid) {
    cluster.cut(1);
    cluster.cut(2);
    EXPECT_EQ(error_in(ask(3, adding(4))).code, Code::timeout);
    cluster.heal();
    cluster.advance(seconds{3});
    EXPECT_THAT(voters(3), SizeIs(3));
}

TEST_F(Membership, WhoCannotReadTheLogIsToldBeforeItJoins) {
    MemberChange older = adding(cluster.join());
    cluster.advance(seconds{1});
    older.reads_level = 1;
    EXPECT_EQ(error_in(ask(2, older)).code, Code::unsupported);
    older.reads_level = machine::level_newest.value;
    EXPECT_EQ(error_in(ask(2, older)).code, Code::ok);
}

// Both the old and the new voters are asked, whoever leads: the answer may come from the next leader.
TEST_F(Membership, AChangeOutlivesTheLeaderThatBeganIt) {
    cluster.request(
        2, "operator",
        {.id = 77, .timeout_ms = 5000, .body = MemberChange{MemberChangeKind::remove, NodeId{3}}});
    for (int i = 0; i < 3; ++i)
        cluster.step();
    cluster.cut(1);
    cluster.advance(seconds{3});
    cluster.heal();
    cluster.advance(seconds{2});
    EXPECT_EQ(error_in(cluster.replies(2, "operator")).code, Code::ok);
    EXPECT_THAT(voters(2), ElementsAre(NodeId{1}, NodeId{2}));
}

}  // namespace
}  // namespace kvbus::node::testing
