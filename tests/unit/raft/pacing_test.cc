// A busy leader sends at once only what a client waits for.

#include "raft/pacing.h"

#include "support.h"

namespace kvbus::raft::test {
namespace {

// A leader of three, whose quorum is with node two.
class Pacing : public testing::Test {
  protected:
    static constexpr milliseconds interval{5};

    Pacing() {
        leader_.become_leader();
        leader_.acknowledge(two, 1);
        leader_.acknowledge(three, 1);
    }

    [[nodiscard]] std::uint64_t last() const { return leader_.status().last.value; }
    [[nodiscard]] std::vector<NodeId> receivers() const {
        std::vector<NodeId> all;
        for (const Envelope& envelope : leader_.outbox())
            all.push_back(envelope.to);
        return all;
    }

    std::vector<NodeId> propose(std::string_view data = "x") {
        EXPECT_TRUE(leader_.propose(data).ok());
        return receivers();
    }
    std::vector<NodeId> read() {
        EXPECT_TRUE(leader_.read().ok());
        return receivers();
    }
    void commit_with(NodeId follower) {
        leader_.persist();
        leader_.acknowledge(follower, last());
        EXPECT_EQ(leader_.commit(), last());
    }
    void confirm_with(NodeId follower) {
        const HeartbeatReply reply{leader_.only<Heartbeat>(follower).body.round, Index{last()}};
        leader_.receive(follower, leader_.term(), reply);
    }
    // Then both followers have all entries, and have just had a message.
    void use_up_burst() {
        for (int i = 0; i < 2 * pacing_burst; ++i) {
            propose();
            commit_with(two);
        }
        leader_.pass(interval);
        EXPECT_EQ(propose(), both_);
        commit_with(two);
    }

    const std::vector<NodeId> both_{two, three};
    Subject leader_{{.config = {.append_bytes_max = 1000, .pacing_interval = interval}}};
};

TEST_F(Pacing, AClusterWithLittleToDoSendsAllAtOnce) {
    for (int i = 0; i < 100; ++i) {
        ASSERT_EQ(propose(), both_);
        commit_with(two);
        ASSERT_EQ(leader_.only<Heartbeat>(two).body.commit, Index{last()});
        leader_.acknowledge(three, last());
        ASSERT_EQ(leader_.only<Heartbeat>(three).body.commit, Index{last()});
        leader_.pass(2 * interval);
    }
}

TEST_F(Pacing, AFollowerWithASlowDiskLearnsAtOnceThatItsWriteIsCommitted) {
    const auto appends_to_three_at_commit = [&] {
        propose();
        commit_with(two);
        return leader_.sent<Append>(three);
    };
    leader_.suspend_pacing(three);
    EXPECT_TRUE(appends_to_three_at_commit().empty()) << "the acknowledgement may be on its way";
    const auto told = appends_to_three_at_commit();
    ASSERT_EQ(told.size(), 1U);
    EXPECT_EQ(told[0].body.commit, Index{last()});
    EXPECT_EQ(told[0].body.previous.index, Index{last()});
    EXPECT_TRUE(told[0].body.entries.empty());
    leader_.pass(interval);
    EXPECT_TRUE(leader_.sent<Append>(three).empty()) << "once is enough";

    leader_.pass(milliseconds{50});
    EXPECT_TRUE(appends_to_three_at_commit().empty()) << "no client waits there";
}

TEST_F(Pacing, AFollowerOutsideTheQuorumGetsManyEntriesInOneAppend) {
    use_up_burst();
    for (int i = 0; i < 5; ++i) {
        EXPECT_EQ(propose(), std::vector{two});
        commit_with(two);
        EXPECT_TRUE(leader_.outbox().empty());
        leader_.pass(interval / 5);
    }
    EXPECT_EQ(propose(), both_);
    EXPECT_EQ(leader_.only<Append>(three).body.entries.size(), 6);
}

TEST_F(Pacing, TheLastNewsOfABurstWaitsForNoHeartbeat) {
    use_up_burst();
    propose();
    commit_with(two);
    leader_.pass(2 * interval);
    EXPECT_EQ(leader_.only<Heartbeat>(two).body.commit, Index{last()});
    EXPECT_EQ(leader_.only<Append>(three).body.commit, Index{last()});
    EXPECT_GT(leader_.deadline(), leader_.now() + 2 * interval);
}

TEST_F(Pacing, ASilentFollowerLosesItsPlaceAfterTwoIntervals) {
    use_up_burst();
    EXPECT_EQ(propose(), std::vector{two});
    EXPECT_EQ(leader_.deadline(), leader_.now() + 2 * interval);
    leader_.pass(2 * interval);
    EXPECT_EQ(leader_.entries_sent(three).size(), 1);
    for (int i = 0; i < 5; ++i) {
        commit_with(three);
        propose();
    }
    EXPECT_EQ(receivers(), std::vector{three});
}

TEST_F(Pacing, ALeaderWithASlowDiskNeedsBothFollowers) {
    use_up_burst();
    propose();
    leader_.pass(2 * interval);
    for (int i = 0; i < 5; ++i) {
        leader_.acknowledge(two, last());
        leader_.acknowledge(three, last());
        EXPECT_EQ(propose(), both_);
    }
}

TEST_F(Pacing, ReadsHaveAQuorumOfTheirOwn) {
    use_up_burst();
    EXPECT_EQ(read(), both_);
    confirm_with(three);
    EXPECT_EQ(read(), std::vector{three});
    leader_.pass(2 * interval);
    confirm_with(two);
    EXPECT_EQ(leader_.grants().size(), 1);
}

TEST_F(Pacing, AReadAtAFollowerWaitsForNoInterval) {
    use_up_burst();
    EXPECT_EQ(propose(), std::vector{two});
    commit_with(two);
    leader_.receive(three, leader_.term(), ReadRequest{ReadId{7}});
    EXPECT_EQ(leader_.only<Append>(three).body.commit, Index{last()});
    EXPECT_EQ(propose(), both_);
}

TEST_F(Pacing, ASuccessorGetsWhatItLacksAtOnceAndCampaignsOnlyThen) {
    use_up_burst();
    ASSERT_EQ(propose(), std::vector{two});
    commit_with(two);
    ASSERT_TRUE(leader_.hand_over(three).ok());
    EXPECT_EQ(leader_.entries_sent(three).size(), 1);
    EXPECT_TRUE(leader_.sent<TimeoutNow>().empty());
    EXPECT_FALSE(leader_.propose("would leave it behind again").ok());
    leader_.acknowledge(three, last());
    EXPECT_EQ(leader_.sent<TimeoutNow>(three).size(), 1);
}

TEST_F(Pacing, AFullAppendGoesAtOnce) {
    use_up_burst();
    EXPECT_EQ(propose(std::string(999, 'x')), std::vector{two});
    EXPECT_EQ(propose(), both_);
}

// Node three has led, and has paced node one, whose turn comes first.
TEST(PacedCandidate, HoldsUpNoElectionWhoeverNoticesTheDeathFirst) {
    for (const bool notices_first : {true, false}) {
        Subject node({.self = 2, .log = {1, 1}});
        node.receive(three, 1, Heartbeat{Index{1}, 1});
        if (notices_first) node.lose(three);
        EXPECT_EQ(node.kind(), RoleKind::follower);
        node.receive(one, 2, VoteRequest{true, at(1, 1)});
        if (!notices_first) node.lose(three);
        EXPECT_TRUE(node.only<VoteRequest>(one).body.pre);
    }
}

TEST(PacedCandidate, KeepsItsTurnWhereItMayStillWin) {
    Subject node({.self = 2, .nodes = 5, .log = {1, 1}});
    node.receive(three, 1, Heartbeat{Index{1}, 1});
    node.lose(three);
    node.receive(one, 2, VoteRequest{true, at(1, 1)});
    EXPECT_EQ(node.kind(), RoleKind::follower);
}

TEST(PacedCandidate, HasItsTurnBackOnceALeaderWasHeard) {
    Subject node({.self = 2, .log = {1, 1}});
    node.receive(one, 2, VoteRequest{true, at(1, 1)});
    node.receive(three, 1, Heartbeat{Index{1}, 1});
    node.lose(three);
    EXPECT_EQ(node.kind(), RoleKind::follower);
}

}  // namespace
}  // namespace kvbus::raft::test
