// When a leader takes a follower for failed. By default that takes four heartbeat intervals of silence, or
// twenty in which its log stands still.
#include <limits>

#include <gmock/gmock.h>

#include "leader_fixture.h"

namespace kvbus::raft::test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Node 2 keeps the quorum, and node 3 is under test.
class FailureDetector : public Leading {
  protected:
    FailureDetector() { lead(); }

    void expect_failure_after(int heartbeats, const std::vector<NodeId>& answering,
                              std::optional<Index> last = {}) {
        pass_heartbeats(heartbeats - 1, answering, last);
        EXPECT_NE(health(three), Health::failed);
        pass_heartbeats(1, answering, last);
        EXPECT_EQ(health(three), Health::failed);
    }
};

TEST_F(FailureDetector, APauseOfTheLeaderIsNoSilenceOfAFollower) {
    node.stall(8 * heartbeat);
    expect_failure_after(4, {two});
}

TEST_F(FailureDetector, TheRoundTripExtendsTheSilenceAllowed) {
    node.set_round_trip(3 * heartbeat);
    expect_failure_after(7, {two});
}

TEST_F(FailureDetector, TheRoundTripExtendsTheTimeForASync) {
    node.set_round_trip(3 * heartbeat);
    write({two});
    expect_failure_after(23, {two, three});
}

TEST_F(FailureDetector, AllFollowersShareTheLeadersLink) {
    write({two}, 100'000);  // Two copies take four intervals at the slowest rate.
    expect_failure_after(8, {two});
}

TEST_F(FailureDetector, BytesForAnotherFollowerExcuseSilenceToo) {
    write({three}, 200'000);
    expect_failure_after(8, {two}, Index{3});
}

TEST_F(FailureDetector, OtherTrafficExcusesSilenceUntilALaterHeartbeatIsAnswered) {
    pass_heartbeats(1, {two});
    node.link_is_busy(three, 100'000);
    node.receive(three, 2, HeartbeatReply{round, Index{2}});  // That heartbeat left before the traffic.
    expect_failure_after(8, {two});
    pass_heartbeats(1, {two, three});
    expect_failure_after(4, {two});
}

TEST_F(FailureDetector, AnyAmountOfOtherTrafficExcusesALongElectionTimeout) {
    node.link_is_busy(three, 1);
    node.link_is_busy(three, std::numeric_limits<std::uint64_t>::max());
    expect_failure_after(4 + timeout_max / heartbeat, {two});
}

TEST_F(FailureDetector, AReplyThatWaitsBehindForwardedWritesShowsNeitherSilenceNorAStall) {
    write({two});
    pass_heartbeats(1, {two});
    const std::uint64_t early_round = round;
    for (int frame = 0; frame < 30; ++frame) {
        node.frame_announced(three, 50'000);
        pass_heartbeats(2, {two});
    }
    node.receive(three, 2, HeartbeatReply{early_round, Index{2}});
    EXPECT_EQ(health(three), Health::lagging);
    expect_failure_after(4 + timeout_max / heartbeat, {two});
}

TEST_F(FailureDetector, TheTimeForASyncBeginsWhenTheEntryHasArrived) {
    write({two});
    pass_heartbeats(8, {two, three});
    expect_failure_after(21, {two, three}, Index{3});
}

TEST_F(FailureDetector, AMemberThatWasSilentGetsTheWholeTimeForASync) {
    write({two});
    pass_heartbeats(20, {two});
    expect_failure_after(21, {two, three});
}

TEST_F(FailureDetector, AStalledMemberStaysFailedUntilItAdvances) {
    write({two});
    write({two});
    expect_failure_after(20, {two, three});
    pass_heartbeats(5, {two});
    pass_heartbeats(1, {two, three});
    EXPECT_EQ(health(three), Health::failed);
    EXPECT_FALSE(node.core().has_follower_behind());
    node.acknowledge(three, 3);
    EXPECT_EQ(health(three), Health::returning);
    EXPECT_TRUE(node.core().has_follower_behind());
}

TEST_F(FailureDetector, ARepeatedAcknowledgementIsNoProgress) {
    write({two});
    pass_heartbeats(8, {two, three});
    node.acknowledge(three, 2);
    expect_failure_after(12, {two, three});
}

TEST_F(FailureDetector, AMemberThatAdvancesSlowlyLags) {
    write({two});
    write({two});
    write({two});
    pass_heartbeats(8, {two, three});
    node.acknowledge(three, 3);
    pass_heartbeats(8, {two, three});
    node.acknowledge(three, 4);
    pass_heartbeats(2, {two, three});
    EXPECT_EQ(health(three), Health::lagging);
    EXPECT_TRUE(node.core().has_follower_behind());
}

TEST_F(FailureDetector, AMemberThatFetchesASnapshotCatchesUp) {
    write({two});
    write({two});
    (void)node.publish(4);
    node.receive(three, 2, rejected(3, at(2, 2)));
    for (int part = 0; part < 3; ++part) {
        pass_heartbeats(8, {two, three});
        node.snapshot_part_sent(three);
    }
    EXPECT_EQ(health(three), Health::catching_up);
}

class FullLink : public FailureDetector {
  protected:
    bool three_waits() { return node.status().followers.at(1).is_saturated; }
};

TEST_F(FullLink, HoldsAMemberBackWhileAHeartbeatIsOverdue) {
    node.set_round_trip(8 * heartbeat);  // Greetings wait behind the entries too.
    for (int entry = 0; entry < 3; ++entry)
        write({two}, 100'000);
    pass_heartbeats(4, {two});
    node.acknowledge(three, 3);
    EXPECT_FALSE(three_waits());
    pass_heartbeats(1, {two});
    node.acknowledge(three, 4);
    EXPECT_TRUE(three_waits());
    EXPECT_TRUE(node.core().has_follower_behind());
    EXPECT_EQ(health(three), Health::current);
    pass_heartbeats(1, {two, three}, Index{5});
    EXPECT_FALSE(three_waits());
}

TEST_F(FullLink, HoldsNoMemberBackThatTheQuorumWaitsFor) {
    write({}, 100'000);
    write({}, 100'000);
    pass_heartbeats(6, {two});
    node.acknowledge(three, 3);
    EXPECT_FALSE(three_waits());
}

TEST_F(FullLink, IsNotMistakenForADeadOne) {
    write({two}, 1'000'000);
    pass_heartbeats(15, {two});
    ASSERT_NE(health(three), Health::failed);
    EXPECT_FALSE(three_waits());
}

TEST_F(FullLink, HoldsNoMemberBackThatHasFailed) {
    write({two}, 100'000);
    write({two}, 100'000);
    pass_heartbeats(6, {two});
    node.acknowledge(three, 3);
    ASSERT_TRUE(three_waits());
    node.lose(three);
    EXPECT_FALSE(three_waits());
}

TEST_F(FullLink, IsRememberedForAMemberWhoseWindowIsFull) {
    write({two}, 1'000'000);
    write({two}, 1'000'000);
    pass_heartbeats(6, {two});
    node.acknowledge(three, 3);
    pass_heartbeats(2, {two, three});
    node.acknowledge(three, 4);
    EXPECT_FALSE(three_waits());
    for (int entry = 0; entry < 12; ++entry)
        write({two}, 1'000'000);
    EXPECT_TRUE(three_waits());
    pass_heartbeats(timeout_max / heartbeat - 1, {two, three});
    EXPECT_FALSE(three_waits());
    EXPECT_NE(health(three), Health::failed);
}

// Node 3 answers every heartbeat, and its window holds eight of these entries.
class SlowDisk : public FullLink {
  protected:
    void write_megabytes(int count) {
        for (int entry = 0; entry < count; ++entry)
            write({two}, 1'000'000);
        pass_heartbeats(1, {two, three});
    }
};

TEST_F(SlowDisk, SetsThePaceWhileCommittedEntriesWaitForTheWindow) {
    write_megabytes(9);
    node.acknowledge(three, 10);
    EXPECT_TRUE(three_waits());
    EXPECT_TRUE(node.core().has_follower_behind());
    node.acknowledge(three, 11);
    EXPECT_FALSE(three_waits());
}

TEST_F(SlowDisk, SetsNoPaceIfTheWindowHasSufficed) {
    write_megabytes(8);
    node.acknowledge(three, 10);
    write_megabytes(9);
    EXPECT_FALSE(three_waits());
}

TEST_F(SlowDisk, SetsNoPaceOnceItHasStopped) {
    write_megabytes(1);
    node.acknowledge(three, 3);
    write_megabytes(20);
    EXPECT_FALSE(three_waits());
}

TEST_F(SlowDisk, IsNotInferredFromTheLagOfAMemberThatReturns) {
    node.lose(three);
    write_megabytes(20);
    node.acknowledge(three, 3);
    ASSERT_EQ(health(three), Health::returning);
    EXPECT_FALSE(three_waits());
}

class StalledDisk : public SlowDisk {
  protected:
    // Node 3 has received what its window holds, and stores none of it.
    StalledDisk() {
        for (int entry = 0; entry < 20; ++entry)
            write({two}, 1'000'000);
        pass_heartbeats(2 * timeout_max / heartbeat, {two, three}, Index{10});
        EXPECT_EQ(health(three), Health::failed);
    }
};

TEST_F(StalledDisk, SetsThePaceAsSoonAsItWorksAgain) {
    node.acknowledge(three, 3);
    ASSERT_EQ(health(three), Health::returning);
    EXPECT_TRUE(three_waits());
}

TEST_F(StalledDisk, IsForgottenOnceTheMemberHasDied) {
    node.lose(three);
    write({two});
    node.acknowledge(three, 3);
    write({two});
    node.acknowledge(three, 4);
    ASSERT_EQ(health(three), Health::returning);
    EXPECT_FALSE(three_waits());
}

TEST(FailureDetectorWhileProbing, EachStepBackIsProgress) {
    Subject node({.log = {1, 2, 3, 4}});
    node.become_leader();
    node.acknowledge(two, 5);
    for (std::uint64_t probed = 4; probed > 1; --probed) {
        node.pass(3 * heartbeat);
        node.receive(two, 5, HeartbeatReply{node.sent<Heartbeat>(two).back().body.round, Index{5}});
        EXPECT_NE(node.status().followers.at(1).health, Health::failed) << probed;
        node.receive(three, 5, rejected(probed, at(probed - 1, probed - 1)));
    }
}

// Node 1 wins with the vote of the witness, which is node 3. Node 2 is under test.
class ElectedByWitness : public Leading {
  protected:
    ElectedByWitness() : Leading(3, three) {}

    void pass_pre_vote() {
        node.time_out();
        node.ask(two, 2, VoteReply{true, true});
    }
    void win() {
        node.ask(three, 2, WitnessVote{{false, true}});
        ASSERT_EQ(node.kind(), RoleKind::leader);
    }
};

TEST_F(ElectedByWitness, AVoterThatHasAnsweredThePreVoteIsNotAbsent) {
    pass_pre_vote();
    node.pass(6 * heartbeat);
    win();
    EXPECT_EQ(health(two), Health::unknown);
    EXPECT_THAT(node.core().holders(), IsEmpty());
}

TEST_F(ElectedByWitness, AnEarlierPreVoteMakesNobodyAbsentAfterATransfer) {
    node.time_out();
    node.ask(two, 1, Heartbeat{{}, 1});
    node.ask(two, 1, TimeoutNow{});
    node.pass(6 * heartbeat);
    win();
    EXPECT_EQ(health(two), Health::unknown);
}

TEST_F(ElectedByWitness, ALeaderThatHasDiedHasFailedAtOnce) {
    node.ask(two, 1, Heartbeat{{}, 1});
    node.lose(two);
    node.ask(three, 2, WitnessVote{{true, true}});
    win();
    EXPECT_THAT(node.core().holders(), ElementsAre(one));
}

// The voter needs one sync for its vote and then one for the first entry. Only their sum is too long.
TEST_F(ElectedByWitness, TheFirstRoundOfAVoterBeginsWithItsLateVote) {
    pass_pre_vote();
    win();
    pass_heartbeats(8, {two, three});
    node.ask(two, 2, VoteReply{false, true});
    pass_heartbeats(19, {two, three});
    EXPECT_EQ(health(two), Health::unknown);
    EXPECT_THAT(node.core().holders(), IsEmpty());
    pass_heartbeats(1, {two, three});
    EXPECT_EQ(health(two), Health::failed);
    EXPECT_THAT(node.core().holders(), ElementsAre(one));
}

TEST_F(ElectedByWitness, APreVoteOrAVoteOfAnEarlierTermIsNoLateVote) {
    pass_pre_vote();
    win();
    pass_heartbeats(8, {two, three});
    node.ask(two, 2, VoteReply{true, false});
    node.ask(two, 1, VoteReply{false, true});
    pass_heartbeats(12, {two, three});
    EXPECT_EQ(health(two), Health::failed);
}

TEST_F(ElectedByWitness, AVoteAfterTheFirstRoundExcusesNothing) {
    lead();
    write({});
    pass_heartbeats(8, {two, three});
    node.ask(two, 2, VoteReply{false, true});
    pass_heartbeats(12, {two, three});
    EXPECT_EQ(health(two), Health::failed);
}

}  // namespace
}  // namespace kvbus::raft::test
