// The election that follows the reported death of a leader.

#include "support.h"

namespace kvbus::raft::test {
namespace {

Subject follower_of(std::uint64_t leader, std::uint64_t self, std::uint64_t nodes) {
    Subject follower({.self = self, .nodes = nodes});
    follower.ask(NodeId{leader}, 1, Heartbeat{{}, 1});
    return follower;
}

TEST(QuickElection, VotersTakeTurnsInTheOrderOfTheirIds) {
    struct Case {
        std::uint64_t leader, self, nodes;
        milliseconds earliest, latest;
    };
    for (const Case& c :
         {Case{3, 1, 3, milliseconds{0}, milliseconds{0}}, Case{3, 2, 3, milliseconds{15}, milliseconds{20}},
          Case{1, 2, 3, milliseconds{0}, milliseconds{0}},
          Case{1, 5, 5, milliseconds{45}, milliseconds{50}}}) {
        Subject follower = follower_of(c.leader, c.self, c.nodes);
        const Instant lost_at = follower.now();
        follower.lose(NodeId{c.leader});
        EXPECT_FALSE(follower.leader());
        if (follower.kind() == RoleKind::follower) follower.time_out();
        EXPECT_EQ(follower.kind(), RoleKind::pre_candidate);
        EXPECT_EQ(follower.term(), 1u);
        EXPECT_GE(follower.now() - lost_at, c.earliest);
        EXPECT_LE(follower.now() - lost_at, c.latest);
    }
}

TEST(QuickElection, PreVotesAreRepeatedQuicklyForAnElectionTimeoutAndNeverRaiseTheTerm) {
    Subject follower = follower_of(2, 1, 3);
    follower.lose(two);
    for (Instant end = follower.now() + timeout_max - milliseconds{100}; follower.now() < end;) {
        const Instant before = follower.now();
        follower.receive(three, 1, VoteReply{.pre = true, .granted = false});
        follower.time_out();
        EXPECT_GE(follower.now() - before, milliseconds{30});
        EXPECT_LT(follower.now() - before, milliseconds{60});
    }
    follower.pass(milliseconds{100});
    EXPECT_GE(follower.deadline() - follower.now(), timeout_min - milliseconds{100});
    EXPECT_EQ(follower.term(), 1u);
}

TEST(QuickElection, NobodyWaitsForAVoterThatAskedTooEarly) {
    Subject follower({.self = 2, .log = {1, 1}});
    follower.receive(three, 1, Heartbeat{Index{1}, 1});
    follower.receive(one, 2, VoteRequest{true, at(1, 2)});
    EXPECT_FALSE(follower.only<VoteReply>(one).body.granted);
    follower.lose(three);
    EXPECT_EQ(follower.kind(), RoleKind::pre_candidate);
}

TEST(QuickElection, EndsWithANewLeader) {
    Subject follower = follower_of(3, 2, 3);
    follower.lose(three);
    follower.ask(one, 2, VoteRequest{});
    follower.receive(one, 2, Heartbeat{{}, 1});
    EXPECT_GE(follower.deadline() - follower.now(), timeout_min);
}

TEST(QuickElection, TheLastWordsOfTheDeadDoNotReviveIt) {
    Subject follower = follower_of(2, 1, 3);
    follower.lose(two);
    follower.ask(two, 1, append({}, {entry(1, 1)}));
    EXPECT_EQ(follower.log().size(), 1u) << "they are true all the same";
    EXPECT_FALSE(follower.leader());
    EXPECT_EQ(follower.kind(), RoleKind::pre_candidate);
}

// Thesis 4.2.3: a server that was removed, or cut off and grew its term alone, disturbs nobody.
TEST(LiveLeader, KeepsItsVotersFromHigherTerms) {
    Subject follower = follower_of(2, 1, 3);
    follower.receive(three, 7, VoteRequest{.pre = false, .last = at(6, 9)});
    EXPECT_FALSE(follower.only<VoteReply>(three).body.granted);
    EXPECT_EQ(follower.term(), 1u);
    EXPECT_EQ(follower.leader(), two);

    Subject leader;
    leader.become_leader();
    leader.receive(three, 7, VoteRequest{.pre = false, .last = at(6, 9)});
    EXPECT_EQ(leader.kind(), RoleKind::leader);

    follower.lose(two);
    follower.ask(three, 7, VoteRequest{.pre = false, .last = at(6, 9)});
    EXPECT_TRUE(follower.only<VoteReply>(three).body.granted);
}

// It restarted so quickly that nobody noticed.
TEST(QuickElection, ALeaderThatAsksForVotesLeadsNoMore) {
    Subject follower = follower_of(2, 1, 3);
    follower.receive(two, 2, VoteRequest{.pre = true, .last = {}});
    EXPECT_TRUE(follower.only<VoteReply>(two).body.granted);
    follower.ask(two, 2, VoteRequest{.pre = false, .last = {}});
    EXPECT_TRUE(follower.only<VoteReply>(two).body.granted);
}

}  // namespace
}  // namespace kvbus::raft::test
