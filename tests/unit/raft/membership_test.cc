// Who belongs to the cluster, as entries name it; and joint consensus, section 4.3 of the thesis.
#include "raft/membership.h"

#include <string>

#include <gmock/gmock.h>

#include "raft/quorum.h"
#include "support.h"

namespace kvbus::raft::test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr NodeId six{6};

Entry naming(std::uint64_t term, std::uint64_t index, const Membership& membership) {
    return {at(term, index), EntryType::membership, encode(membership)};
}

TEST(MembershipEntry, ReadsAsWhatWasWritten) {
    const Membership all{{one, two}, {two, three}, {four}, Blob::copy_of("names")};
    const Blob bytes = encode(all);
    EXPECT_EQ(decode_membership(bytes.view()), all);
    EXPECT_EQ(decode_membership(encode({}).view()), Membership{});
    for (std::size_t size = 0; size < bytes.size() - 5; ++size)
        EXPECT_FALSE(decode_membership(bytes.view().substr(0, size))) << size;
}

TEST(MembershipEntry, WhatCannotBeIsNone) {
    for (const Membership& wrong :
         {Membership{{two, one}}, Membership{{one, one}}, Membership{{NodeId{}}},
          Membership{{one}, {}, {one}}, Membership{{one}, {two}, {two}}, Membership{{}, {one}},
          Membership{{one}, {two, one}}, Membership{{one}, {}, {two, two}},
          Membership{{one, two, three}, {}, {}, {}, {three, three}}})
        EXPECT_FALSE(decode_membership(encode(wrong).view()));
}

TEST(Memberships, FollowTheLog) {
    Memberships memberships({{one}}, Index{3});
    memberships.appended(naming(1, 5, {{one, two}, {one}}));
    memberships.appended(entry(1, 6));
    memberships.appended(naming(1, 7, {{one, two}}));
    EXPECT_THAT(memberships.latest().outgoing, IsEmpty());
    EXPECT_EQ(memberships.latest_index(), Index{7});
    EXPECT_THAT(memberships.as_of(Index{4}).voters, ElementsAre(one));
    for (const std::uint64_t joint : {5, 6})
        EXPECT_THAT(memberships.as_of(Index{joint}).outgoing, ElementsAre(one));
    EXPECT_EQ(memberships.as_of(Index{7}), memberships.latest());

    memberships.truncated_from(Index{6});
    EXPECT_THAT(memberships.latest().outgoing, ElementsAre(one));
    EXPECT_THAT(memberships.applied().voters, ElementsAre(one));
    memberships.applied_through(Index{5});
    EXPECT_THAT(memberships.applied().voters, ElementsAre(one, two));
}

TEST(Memberships, ASnapshotTakesThePlaceOfWhatItCovers) {
    Memberships memberships({{one}}, Index{3});
    memberships.appended(naming(1, 5, {{one, two}}));
    memberships.appended(naming(1, 9, {{two}}));
    Memberships replaced = memberships;
    memberships.installed(Index{6}, {{one, two}}, Index{9});
    EXPECT_THAT(memberships.latest().voters, ElementsAre(two));
    replaced.installed(Index{6}, {{one, two}}, Index{8});
    EXPECT_THAT(replaced.latest().voters, ElementsAre(one, two));
    EXPECT_EQ(replaced.latest_index(), Index{6});
}

// "agreement … requires separate majorities from both the old and new configurations"
TEST(JointConsensus, NeedsBothMajorities) {
    const Membership joint{{one, four, five}, {one, two, three}};
    const auto reached = [&](std::vector<std::uint64_t> by) {
        return reached_by_quorum(joint, [&](NodeId voter) { return by[voter.value - 1]; });
    };
    EXPECT_EQ(reached({9, 1, 1, 9, 9}), 1U);
    EXPECT_EQ(reached({9, 9, 1, 9, 1}), 9U);
    EXPECT_EQ(reached({1, 9, 9, 1, 1}), 1U);

    VoteTally tally;
    tally.record(one, true);
    tally.record(four, true);
    EXPECT_EQ(tally.outcome(joint), VoteTally::Outcome::open);
    tally.record(two, false);
    EXPECT_EQ(tally.outcome(joint), VoteTally::Outcome::open);
    tally.record(three, false);
    EXPECT_EQ(tally.outcome(joint), VoteTally::Outcome::lost);
}

class Reconfiguration : public testing::Test {
  protected:
    Reconfiguration() {
        leader.become_leader();
        leader.acknowledge(two, 1);
    }
    Subject leader;
};

TEST_F(Reconfiguration, CommitsWithTheOldAndTheNewVotersOnly) {
    ASSERT_TRUE(leader.reconfigure({{one, four, five}}).ok());
    leader.persist();
    leader.acknowledge(four, 2);
    EXPECT_EQ(leader.commit(), 1U) << "the new ones alone";
    leader.acknowledge(two, 2);
    EXPECT_EQ(leader.commit(), 2U);
    EXPECT_EQ(describe(leader.log().back()), "1/3 voters 1,4,5") << "the second step comes by itself";
    leader.persist();
    leader.acknowledge(two, 3);
    EXPECT_EQ(leader.commit(), 2U) << "who is no voter any more";
    leader.acknowledge(five, 3);
    EXPECT_EQ(leader.commit(), 3U);
}

// The others have no more to say to it: nobody would tell it of the next leader.
TEST_F(Reconfiguration, ALeaderThatHasLeftTellsItsSuccessorTwiceAndLeadsNoMore) {
    ASSERT_TRUE(leader.reconfigure({{two, three}}).ok());
    leader.persist();
    leader.acknowledge(two, 2);
    leader.acknowledge(three, 2);
    leader.persist();
    leader.pass(heartbeat / 2);
    leader.acknowledge(two, 3);
    leader.acknowledge(three, 3);
    EXPECT_EQ(leader.commit(), 3U);
    EXPECT_EQ(leader.sent<TimeoutNow>().size(), 1U);
    leader.pass(heartbeat / 2);
    EXPECT_EQ(leader.sent<TimeoutNow>().size(), 1U) << "the first may be lost";
    EXPECT_EQ(leader.kind(), RoleKind::leader);
    leader.pass(heartbeat / 2);
    EXPECT_EQ(leader.kind(), RoleKind::follower);
}

TEST_F(Reconfiguration, ALeaderThatHasLeftStillCommitsWhatIsUnderWay) {
    ASSERT_TRUE(leader.reconfigure({{two, three}}).ok());
    leader.persist();
    leader.acknowledge(two, 2);
    leader.acknowledge(three, 2);
    ASSERT_TRUE(leader.propose("last words").ok());
    leader.persist();
    leader.acknowledge(three, 3);
    leader.acknowledge(two, 4);
    EXPECT_EQ(leader.sent<TimeoutNow>(two).size(), 1U);
    leader.pass(Duration{});
    leader.acknowledge(three, 4);
    EXPECT_EQ(leader.commit(), 4U);
}

TEST_F(Reconfiguration, OneChangeAtATime) {
    ASSERT_TRUE(leader.reconfigure({{one, two, three, four}}).ok());
    EXPECT_EQ(leader.reconfigure({{one, two}}).error().code, Code::unavailable);
    EXPECT_EQ(leader.reconfigure({{one, two}}).error().code, Code::unavailable);
}

// Thesis, the bug of 2015: not before an entry of the leader's own term is committed.
TEST(ReconfigurationOfANewLeader, WaitsForItsOwnTerm) {
    Subject leader({.log = {1, 1}, .commit = 2, .base = 2});
    leader.become_leader();
    EXPECT_EQ(leader.reconfigure({{one, two}}).error().code, Code::unavailable);
    leader.acknowledge(two, 3);
    EXPECT_TRUE(leader.reconfigure({{one, two}}).ok());
}

TEST_F(Reconfiguration, WhatIsNoClusterIsRefused) {
    for (const Membership& wrong : {Membership{}, Membership{{one}, {two}}, Membership{{two, one}}})
        EXPECT_EQ(leader.reconfigure(wrong).error().code, Code::invalid_argument);
}

TEST_F(Reconfiguration, ALearnerIsAddedInOneStepAndCountsForNothing) {
    ASSERT_TRUE(leader.reconfigure({{one, two, three}, {}, {six}}).ok());
    leader.persist();
    leader.acknowledge(six, 2);
    EXPECT_EQ(leader.commit(), 1U);
    leader.acknowledge(three, 2);
    EXPECT_EQ(leader.commit(), 2U);
    EXPECT_EQ(leader.log().size(), 2U);
}

TEST(Learner, NeverStandsForElection) {
    Subject newcomer({.self = 4, .nodes = 0});
    newcomer.pass(10 * timeout_max);
    EXPECT_EQ(newcomer.kind(), RoleKind::follower);
    EXPECT_THAT(newcomer.outbox(), IsEmpty());
    newcomer.ask(one, 1, append({}, {naming(1, 1, {{one, two}, {}, {four}})}, 1));
    EXPECT_TRUE(newcomer.only<AppendReply>(one).body.accepted)
        << "though nobody told it of the leader before";
    newcomer.pass(10 * timeout_max);
    EXPECT_EQ(newcomer.kind(), RoleKind::follower);
}

// The leader asked for it: others grant the vote though they hear that leader (thesis 3.10).
TEST(HandOver, TheSuccessorCampaignsAtOnceAndIsNoDisturbance) {
    Subject successor;
    successor.ask(two, 1, append({}, {entry(1, 1)}));
    successor.receive(two, 1, TimeoutNow{});
    EXPECT_EQ(successor.kind(), RoleKind::candidate);
    successor.persist();
    EXPECT_TRUE(successor.only<VoteRequest>(three).body.handed_over);

    Subject voter({.self = 3});
    voter.ask(two, 1, append({}, {entry(1, 1)}));
    voter.ask(one, 2, VoteRequest{.pre = false, .last = at(1, 1)});
    EXPECT_FALSE(voter.only<VoteReply>(one).body.granted);
    voter.ask(one, 2, VoteRequest{.pre = false, .last = at(1, 1), .handed_over = true});
    EXPECT_TRUE(voter.only<VoteReply>(one).body.granted);
}

}  // namespace
}  // namespace kvbus::raft::test
