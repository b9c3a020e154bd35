// Tests a follower whose disk is too full for new entries, and the reaction of its leader.

#include "support.h"

namespace kvbus::raft::test {
namespace {

class WithoutRoom : public ::testing::Test {
  protected:
    WithoutRoom() { follower.set_room(Room::none); }
    Subject follower{{.log = {1, 1}}};
};

TEST_F(WithoutRoom, AFollowerPassesOverWhatIsNewAndAcknowledgesWhatItHas) {
    follower.ask(two, 1, append(at(1, 1), {entry(1, 2), entry(1, 3), entry(1, 4)}, 4));
    EXPECT_EQ(follower.log().size(), 2U);
    const auto reply = follower.only<AppendReply>(two).body;
    EXPECT_TRUE(reply.accepted);
    EXPECT_EQ(reply.match, Index{2});
    EXPECT_EQ(follower.commit(), 2U) << "no further than what it has";
}

TEST_F(WithoutRoom, AFollowerKeepsWhatConflictsUntilItCanStoreWhatTakesItsPlace) {
    follower.ask(two, 2, append(at(1, 1), {entry(2, 2)}));
    ASSERT_EQ(follower.log().size(), 2U);
    EXPECT_EQ(follower.log()[1].id, at(1, 2));
    EXPECT_EQ(follower.only<AppendReply>(two).body.match, Index{1});
}

TEST_F(WithoutRoom, AFollowerVotesAndHearsItsLeader) {
    follower.ask(three, 2, VoteRequest{.last = at(1, 2)});
    EXPECT_TRUE(follower.only<VoteReply>(three).body.granted);
    follower.receive(three, 2, Heartbeat{Index{2}, 7});
    EXPECT_EQ(follower.only<HeartbeatReply>(three).body, (HeartbeatReply{7, Index{2}, Room::none}));
    EXPECT_EQ(follower.leader(), three);
}

TEST_F(WithoutRoom, AFollowerGoesOnWhenThereIsSome) {
    follower.ask(two, 1, append(at(1, 2), {entry(1, 3)}));
    follower.set_room(Room::scarce);
    follower.ask(two, 1, append(at(1, 2), {entry(1, 3)}));
    EXPECT_EQ(follower.only<AppendReply>(two).body.match, Index{3});
    EXPECT_EQ(follower.log().size(), 3U);
}

TEST(LeaderWithoutRoom, ProposesNothingUntilItHasSome) {
    Subject leader;
    leader.become_leader();
    leader.set_room(Room::none);
    EXPECT_EQ(leader.propose("x").error().code, Code::no_space);
    EXPECT_EQ(leader.log().size(), 1U);
    leader.set_room(Room::scarce);
    EXPECT_TRUE(leader.propose("x").ok());
}

class LeaderOfOneWithoutRoom : public ::testing::Test {
  protected:
    LeaderOfOneWithoutRoom() {
        leader.become_leader();
        leader.acknowledge(two, 1);
        leader.acknowledge(three, 1);
    }
    // What both say in answer to the next heartbeat.
    void answer(Room second, Room third, std::uint64_t last = 1) {
        leader.pass(heartbeat);
        const std::uint64_t round = leader.only<Heartbeat>(two).body.round;
        leader.receive(two, leader.term(), HeartbeatReply{round, Index{last}, second});
        leader.receive(three, leader.term(), HeartbeatReply{round, Index{last}, third});
    }
    Subject leader;
};

TEST_F(LeaderOfOneWithoutRoom, SendsItNoEntriesUntilItHasSome) {
    answer(Room::enough, Room::none);
    ASSERT_TRUE(leader.propose("x").ok());
    EXPECT_EQ(leader.entries_sent(two).size(), 1U);
    EXPECT_TRUE(leader.entries_sent(three).empty());
    leader.persist();
    leader.acknowledge(two, 2);
    EXPECT_EQ(leader.commit(), 2U);
    answer(Room::enough, Room::enough);
    EXPECT_EQ(leader.entries_sent(three).size(), 1U);
}

TEST_F(LeaderOfOneWithoutRoom, SendsItWhatItHasSinceItCanAcknowledgeThat) {
    ASSERT_TRUE(leader.propose("x").ok());
    leader.acknowledge(two, 2);
    leader.lose(three);  // what it was sent may have arrived
    answer(Room::enough, Room::none, 2);
    EXPECT_EQ(leader.entries_sent(three).size(), 1U);
}

TEST_F(LeaderOfOneWithoutRoom, KnowsWhetherMostHaveRoom) {
    EXPECT_TRUE(leader.most_have_room()) << "nobody says otherwise";
    answer(Room::enough, Room::scarce);
    EXPECT_TRUE(leader.most_have_room());
    answer(Room::none, Room::scarce);
    EXPECT_FALSE(leader.most_have_room());
    answer(Room::unknown, Room::scarce);
    EXPECT_TRUE(leader.most_have_room()) << "an older release says nothing, and counts as before";
}

}  // namespace
}  // namespace kvbus::raft::test
