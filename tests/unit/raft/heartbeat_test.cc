// An acknowledged Append counts as a heartbeat.
#include "leader_fixture.h"

namespace kvbus::raft::test {
namespace {

// Each test begins right after a round of heartbeats, which all have answered.
class AppendsAsHeartbeats : public Leading {
  protected:
    static constexpr Duration pause = heartbeat * 3 / 5;

    explicit AppendsAsHeartbeats(NodeId witness = {}) : Leading(3, witness) {}
    void SetUp() override {
        lead();
        next_round();
    }
    void next_round(Room room_of_three = Room::enough, bool three_answers = true) {
        node.pass(node.deadline() - node.now());
        round = node.only<Heartbeat>(two).body.round;
        round_began = node.now();
        const Index last = node.status().last;
        node.receive(two, node.term(), HeartbeatReply{round, last, Room::enough});
        if (three_answers) node.receive(three, node.term(), HeartbeatReply{round, last, room_of_three});
    }
    // Writes shortly before the next round is due, and returns by how much that has postponed the round.
    Duration delay_by_write(const std::vector<NodeId>& storing, std::size_t bytes = 1) {
        node.pass(pause);
        write(storing, bytes);
        return node.deadline() - (round_began + heartbeat);
    }

    Instant round_began;
};

TEST_F(AppendsAsHeartbeats, TheNextHeartbeatFollowsOneIntervalAfterTheAppend) {
    EXPECT_EQ(delay_by_write({two, three}), pause);
    node.pass(heartbeat - milliseconds{1});
    EXPECT_TRUE(node.sent<Heartbeat>().empty());
    node.pass(milliseconds{1});
    EXPECT_EQ(node.only<Heartbeat>(three).body.round, round + 1);
}

// The follower's timer has run since the Append arrived, however long its disk took.
TEST_F(AppendsAsHeartbeats, TheIntervalDoesNotBeginWithTheAcknowledgement) {
    EXPECT_EQ(delay_by_write({two}), Duration{});
    node.pass(heartbeat / 5);
    node.acknowledge(three, node.status().last.value);
    EXPECT_EQ(node.deadline(), round_began + pause + heartbeat);
}

// One follower misses an Append, refuses the next, and gets both again.
TEST_F(AppendsAsHeartbeats, TheFollowerWithTheOldestAppendDecides) {
    ASSERT_EQ(delay_by_write({}), Duration{});
    write({});
    node.pass(heartbeat / 5);
    const Index last = node.status().last;
    node.receive(three, node.term(), AppendReply{.accepted = false, .match = last - 1});
    ASSERT_FALSE(node.entries_sent(three).empty());
    node.acknowledge(two, last.value);
    node.acknowledge(three, last.value);
    EXPECT_EQ(node.deadline(), round_began + pause + heartbeat);
}

TEST_F(AppendsAsHeartbeats, AnAppendFromBeforeTheLastRoundDoesNotHastenTheNext) {
    write({two});
    next_round();
    node.acknowledge(three, node.status().last.value);
    EXPECT_EQ(node.deadline(), round_began + heartbeat);
}

TEST_F(AppendsAsHeartbeats, AnAppendOnALostConnectionPostponesNothing) {
    ASSERT_EQ(delay_by_write({}), Duration{});
    node.lose(three);
    node.acknowledge(two, node.status().last.value);
    EXPECT_EQ(node.deadline(), round_began + heartbeat);
}

TEST_F(AppendsAsHeartbeats, EveryFifthHeartbeatStillAsksForTheFreeSpace) {
    while (node.now() + pause < round_began + 5 * heartbeat) {
        const Duration delay = delay_by_write({two, three});
        ASSERT_EQ(delay, std::min<Duration>(node.now() - round_began, 4 * heartbeat));
    }
    EXPECT_EQ(node.deadline(), round_began + 5 * heartbeat);
    next_round();
    EXPECT_EQ(delay_by_write({two, three}), pause);
}

TEST_F(AppendsAsHeartbeats, WritesThatCouldFillADiskPostponeNothing) {
    EXPECT_EQ(delay_by_write({two, three}, 200 << 10), pause);
    EXPECT_EQ(delay_by_write({two, three}, 200 << 10), pause);
    next_round();
    EXPECT_EQ(delay_by_write({two, three}), pause);
}

TEST_F(AppendsAsHeartbeats, AFollowerThatIsShortOfSpaceIsAskedInEachInterval) {
    for (const Room room : {Room::scarce, Room::unknown}) {
        next_round(room);
        EXPECT_EQ(delay_by_write({two, three}), Duration{});
    }
}

// The failure detector would otherwise take the missing reply for a full link.
TEST_F(AppendsAsHeartbeats, AnUnansweredHeartbeatIsRepeatedInTime) {
    next_round(Room::enough, /*three_answers=*/false);
    EXPECT_EQ(delay_by_write({two, three}), Duration{});
}

class AppendsBesideAWitness : public AppendsAsHeartbeats {
  protected:
    AppendsBesideAWitness() : AppendsAsHeartbeats(three) {}
};

TEST_F(AppendsBesideAWitness, PostponeNothing) {
    EXPECT_EQ(delay_by_write({two}), Duration{});
}

}  // namespace
}  // namespace kvbus::raft::test
