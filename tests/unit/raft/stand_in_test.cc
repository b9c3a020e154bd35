// When a leader asks a witness to stand in and releases it, and what the members know of that.
#include <gmock/gmock.h>

#include "leader_fixture.h"

namespace kvbus::raft::test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// The witness is node 3.
class StandingIn : public Leading {
  protected:
    explicit StandingIn(std::uint64_t nodes = 3) : Leading(nodes, three) { lead(); }

    void stand_in_for_two() {
        node.lose(two);
        node.receive(three, 2, WitnessReply{node.only<WitnessRequest>(three).body.record.serial});
    }
    void miss_witness() {
        pass_heartbeats(1, {two, three});
        pass_heartbeats(3, {two});
    }
    void expect_no_suspicion() {
        pass_heartbeats(1, {two, three});
        pass_heartbeats(4, {three});
        EXPECT_THAT(node.core().holders(), ElementsAre(one));
    }
};

TEST_F(StandingIn, GoesOnWhileTheMemberThatReturnsIsBehind) {
    stand_in_for_two();
    write({});
    pass_heartbeats(1, {two, three});
    ASSERT_EQ(health(two), Health::returning);
    write({});
    EXPECT_EQ(node.commit(), 4U);
}

TEST_F(StandingIn, EndsOnlyWhenTheMemberThatKeepsUpHasAllCommittedEntries) {
    constexpr std::uint64_t serial_of_release = 3;
    stand_in_for_two();
    write({});
    pass_heartbeats(1, {two, three});
    write({});
    node.acknowledge(two, 3);
    pass_heartbeats(1, {two, three});
    ASSERT_EQ(health(two), Health::current);
    node.receive(three, 2, WitnessReply{serial_of_release});
    EXPECT_THAT(node.core().holders(), ElementsAre(one));
    node.acknowledge(two, 4);
    pass_heartbeats(1, {two, three});
    node.receive(three, 2, WitnessReply{serial_of_release});
    EXPECT_THAT(node.core().holders(), IsEmpty());
}

TEST_F(StandingIn, IsToldOnlyToTheMemberConcerned) {
    stand_in_for_two();
    node.pass(heartbeat);
    EXPECT_TRUE(node.only<Heartbeat>(two).body.witness_stands_in);
    EXPECT_FALSE(node.only<Heartbeat>(three).body.witness_stands_in);
}

TEST_F(StandingIn, EndsWhenTheOnlyHoldersDiskStallsIfTheWitnessIsHeard) {
    stand_in_for_two();
    ASSERT_TRUE(node.propose("a").ok());
    node.pass(timeout_max + heartbeat);
    EXPECT_THAT(node.sent<WitnessRequest>(), IsEmpty());
    node.receive(three, 2, HeartbeatReply{1});
    EXPECT_THAT(node.only<WitnessRequest>(three).body.record.holders, IsEmpty());
}

TEST_F(StandingIn, DoesNotBeginAtALeaderThatStops) {
    node.begin_to_stop();
    node.lose(two);
    pass_heartbeats(2, {three});
    EXPECT_THAT(node.core().holders(), IsEmpty());
}

TEST_F(StandingIn, EndsAtAStopEvenIfTheWitnessIsNotHeard) {
    stand_in_for_two();
    node.pass(5 * heartbeat);
    node.release_witnesses();
    node.pass({});
    EXPECT_THAT(node.only<WitnessRequest>(three).body.record.holders, IsEmpty());
}

TEST_F(StandingIn, AClosedConnectionEndsTheSuspicionOfTheOwnLink) {
    miss_witness();
    pass_heartbeats(5, {three});
    ASSERT_THAT(node.core().holders(), IsEmpty());
    node.lose(two);
    EXPECT_THAT(node.core().holders(), ElementsAre(one));
}

TEST_F(StandingIn, AWitnessThatWasMissedLongAgoCausesNoSuspicion) {
    miss_witness();
    pass_heartbeats(2 * timeout_max / heartbeat, {two, three});
    expect_no_suspicion();
}

TEST_F(StandingIn, AWitnessThatHasRestartedCausesNoSuspicion) {
    miss_witness();
    node.lose(three);
    expect_no_suspicion();
}

TEST_F(StandingIn, AWitnessThatAnswersItsFirstHeartbeatLateCausesNoSuspicion) {
    pass_heartbeats(4, {two});
    expect_no_suspicion();
}

TEST_F(StandingIn, APauseOfTheLeaderCausesNoSuspicion) {
    pass_heartbeats(1, {two, three});
    node.stall(6 * heartbeat);
    expect_no_suspicion();
}

TEST_F(StandingIn, ANewRecordDoesNotPostponeTheAlarmForAnUnacknowledgedOne) {
    node.lose(two);
    pass_heartbeats(2 * timeout_max / heartbeat - 2, {three});
    pass_heartbeats(1, {two});
    ASSERT_EQ(node.only<WitnessRequest>(three).body.record.serial, 3U);
    EXPECT_EQ(node.core().record_state(), RecordState::stored);
    pass_heartbeats(1, {two});
    EXPECT_EQ(node.core().record_state(), RecordState::overdue);
}

TEST_F(StandingIn, TheRecordOfAWitnessThatHasLostItsDiskIsMissing) {
    EXPECT_EQ(node.core().record_state(), RecordState::stored);
    node.receive(three, 2, WitnessReply{0, 77});
    EXPECT_EQ(node.core().record_state(), RecordState::missing);
}

// Otherwise a member that starts from an old copy of its disk could win with the witness's vote.
TEST_F(StandingIn, TheFloorFollowsTheCommitIndexEveryTenElectionTimeouts) {
    const int heartbeats_between_floors = 10 * timeout_max / heartbeat;
    const auto record_within = [&](int heartbeats) -> std::optional<WitnessRecord> {
        for (; heartbeats > 0; --heartbeats) {
            node.pass(heartbeat);
            round = node.sent<Heartbeat>().back().body.round;
            if (!node.sent<WitnessRequest>().empty()) return node.only<WitnessRequest>(three).body.record;
            node.receive(two, 2, HeartbeatReply{round, node.status().last});
            node.receive(three, 2, HeartbeatReply{round});
        }
        return std::nullopt;
    };
    for (const std::uint64_t index : {3, 4}) {
        write({two});
        EXPECT_FALSE(record_within(heartbeats_between_floors - 1)) << "the witness syncs each record";
        const std::optional<WitnessRecord> record = record_within(1);
        ASSERT_TRUE(record);
        EXPECT_EQ(record->floor, at(2, index));
        EXPECT_THAT(record->holders, IsEmpty());
        node.receive(three, 2, WitnessReply{record->serial});
    }
    EXPECT_FALSE(record_within(2 * heartbeats_between_floors)) << "nothing was committed since";
}

TEST_F(Leading, AWitnessWithoutAVoteNeedsNoRecord) {
    lead();
    ASSERT_TRUE(
        node.reconfigure({.voters = {one, two, three}, .learners = {four}, .witnesses = {four}}).ok());
    EXPECT_EQ(node.core().record_state(), RecordState::stored);
}

class StandingInAmongFive : public StandingIn {
  protected:
    StandingInAmongFive() : StandingIn(5) {}
};

TEST_F(StandingInAmongFive, BeginsOnlyWhenTheHoldersHaveTheFloor) {
    write({two, four});
    node.lose(two);
    node.lose(four);
    EXPECT_THAT(node.core().holders(), IsEmpty());
    node.acknowledge(five, 3);
    EXPECT_THAT(node.core().holders(), ElementsAre(one, five));
}

TEST(FollowerBesideWitness, BelievesTheNewestHeartbeatOfItsLeader) {
    Subject node({.log = {1}, .witness = three});
    EXPECT_FALSE(node.core().is_stood_in_for()) << "it has no leader";
    node.ask(two, 1, Heartbeat{{}, 5, true});
    node.ask(two, 1, Heartbeat{{}, 4, false});
    EXPECT_TRUE(node.core().is_stood_in_for());
    node.ask(two, 1, Heartbeat{{}, 5, false});
    EXPECT_FALSE(node.core().is_stood_in_for());
    node.ask(two, 2, append(at(1, 1), {entry(2, 2)}));
    EXPECT_TRUE(node.core().is_stood_in_for()) << "the leader of this term has not denied it yet";
}

TEST(FollowerBesideWitness, StandsForNoElectionOnceItStops) {
    Subject node({.log = {1}, .witness = three});
    node.begin_to_stop();
    node.ask(two, 1, TimeoutNow{});
    node.pass(3 * timeout_max);
    EXPECT_EQ(node.term(), 1U);
    EXPECT_THAT(node.sent<VoteRequest>(), IsEmpty());
}

}  // namespace
}  // namespace kvbus::raft::test
