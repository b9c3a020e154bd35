// Two members and a witness, which is node 3. The simulator and tests/model cover the rules under all faults.
#include <gmock/gmock.h>

#include "raft/membership.h"
#include "raft/validate.h"
#include "support.h"

namespace kvbus::raft::test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class AtWitness : public ::testing::Test {
  protected:
    [[nodiscard]] std::uint64_t incarnation() {
        witness.ask(one, 2, Heartbeat{{}, 1});
        return witness.only<WitnessReply>(one).body.incarnation;
    }
    void store(EntryId floor, std::vector<NodeId> holders) {
        witness.ask(one, 2, WitnessRequest{{Term{2}, 1, floor, std::move(holders)}, incarnation()});
        witness.restart();
    }
    [[nodiscard]] WitnessVote vote(NodeId candidate, std::uint64_t term, EntryId last) {
        witness.ask(candidate, term, VoteRequest{false, last});
        return witness.only<WitnessVote>(candidate).body;
    }

    Subject witness{{.self = 3, .config = {.is_witness = true}, .witness = three}};
};

TEST_F(AtWitness, IsBlankUntilARecordNamesItsIncarnation) {
    witness.ask(two, 1, VoteRequest{false, at(1, 9)});
    EXPECT_THAT(witness.outbox(), IsEmpty());
    const std::uint64_t own = incarnation();
    witness.ask(one, 2, WitnessRequest{{Term{2}, 1}, own + 1});
    EXPECT_THAT(witness.outbox(), IsEmpty());

    witness.receive(one, 2, WitnessRequest{{Term{2}, 2}, own});
    witness.receive(one, 2, WitnessRequest{{Term{2}, 2}, own});
    EXPECT_THAT(witness.outbox(), IsEmpty());
    witness.persist();
    EXPECT_EQ(witness.only<WitnessReply>(one).body.serial, 2U);
}

TEST_F(AtWitness, VotesByFloorAndHolders) {
    store(at(2, 5), {one});
    EXPECT_FALSE(vote(two, 2, at(2, 9)).vote.granted);
    EXPECT_FALSE(vote(two, 3, at(2, 4)).vote.granted);
    EXPECT_EQ(vote(two, 4, at(2, 9)), (WitnessVote{{false, true}, {one}}));
    EXPECT_EQ(vote(two, 5, at(3, 6)), (WitnessVote{{false, true}, {}}));
}

TEST_F(AtWitness, NamesTheOtherMembersToACandidateBelowTheFloor) {
    store(at(2, 5), {});
    EXPECT_EQ(vote(two, 3, at(2, 4)), (WitnessVote{{false, false}, {one}}));
}

TEST_F(AtWitness, NamesTheOtherMembersToAHolderThatHasStartedFromAnOldCopy) {
    store(at(2, 5), {one});
    EXPECT_EQ(vote(one, 3, at(2, 4)), (WitnessVote{{false, false}, {two}}));
}

TEST_F(AtWitness, AcknowledgesOnlyTheRecordThatItHolds) {
    store(at(2, 5), {});
    witness.ask(one, 2, WitnessRequest{{Term{2}, 1, at(2, 5), {one}}});
    EXPECT_THAT(witness.outbox(), IsEmpty());
    witness.ask(one, 2, WitnessRequest{{Term{2}, 1, at(2, 5)}});
    EXPECT_EQ(witness.only<WitnessReply>(one).body.serial, 1U);
}

TEST_F(AtWitness, KeepsAFloorThatWasCommitted) {
    store(at(2, 5), {});
    for (const EntryId floor : {at(2, 4), at(3, 5)}) {
        witness.ask(two, 3, WitnessRequest{{Term{3}, 1, floor}});
        EXPECT_THAT(witness.outbox(), IsEmpty());
    }
    witness.ask(two, 3, WitnessRequest{{Term{3}, 1, at(2, 5)}});
    EXPECT_EQ(witness.only<WitnessReply>(two).body.serial, 1U);
}

TEST_F(AtWitness, GivesUpAFloorThatWasOnlyTheEndOfALog) {
    store(at(1, 9), {});
    witness.ask(two, 3, WitnessRequest{{Term{3}, 1, at(3, 4)}});
    EXPECT_EQ(witness.only<WitnessReply>(two).body.serial, 1U);
}

TEST_F(AtWitness, TakesNoEntryAndNeverCampaigns) {
    store({}, {});
    witness.ask(one, 2, append({}, {entry(2, 1)}));
    witness.ask(one, 2, TimeoutNow{});
    witness.pass(3 * timeout_max);
    EXPECT_THAT(witness.log(), IsEmpty());
    EXPECT_THAT(witness.outbox(), IsEmpty());
}

class BesideWitness : public ::testing::Test {
  protected:
    void win_with(NodeId voter, const Subject::Body& pre_vote, const Subject::Body& vote) {
        node.time_out();
        node.ask(voter, node.term() + 1, pre_vote);
        node.ask(voter, node.term(), vote);
    }
    // Both others answer, and the witness has its first record.
    void lead() {
        win_with(two, VoteReply{true, true}, VoteReply{false, true});
        node.ask(two, node.term(), accepted(node.status().last.value));
        acknowledge(node.only<WitnessRequest>(three).body.record);
    }
    void acknowledge(const WitnessRecord& record) {
        node.ask(three, node.term(), WitnessReply{record.serial});
    }
    [[nodiscard]] std::vector<WitnessRecord> pass_heartbeats(int count,
                                                             const std::vector<NodeId>& answering) {
        std::vector<WitnessRecord> records;
        for (; count > 0; --count) {
            node.pass(heartbeat);
            for (const auto& sent : node.sent<WitnessRequest>())
                records.push_back(sent.body.record);
            EXPECT_THAT(node.sent<Append>(three), IsEmpty());
            const auto heartbeats = node.sent<Heartbeat>(three);
            const std::uint64_t round = heartbeats.at(heartbeats.size() - 1).body.round;
            for (const NodeId peer : answering)
                node.ask(peer, node.term(),
                         HeartbeatReply{round, peer == three ? Index{} : node.status().last});
        }
        return records;
    }

    Subject node{{.log = {1}, .witness = three}};
};

TEST_F(BesideWitness, ACandidateThatIsNoHolderLearnsWhomItNeeds) {
    node.time_out();
    node.ask(three, 2, WitnessVote{{true, true}, {two}});
    EXPECT_EQ(node.kind(), RoleKind::pre_candidate);
    EXPECT_THAT(node.core().needed_holders(), ElementsAre(two));
}

TEST_F(BesideWitness, ALeaderAsksAtOnceForAMemberThatHasMissedItsCampaign) {
    node.time_out();
    node.ask(three, 2, WitnessVote{{true, true}});
    node.pass(6 * heartbeat);
    node.ask(three, 2, WitnessVote{{false, true}});
    EXPECT_THAT(node.only<WitnessRequest>(three).body.record.holders, ElementsAre(one));
}

TEST_F(BesideWitness, TheWitnessStandsInForAStalledDiskUntilThatHasCaughtUp) {
    lead();
    ASSERT_TRUE(node.propose("a").ok());
    node.persist();
    EXPECT_THAT(pass_heartbeats(timeout_max / heartbeat, {two, three}), IsEmpty());
    const std::vector<WitnessRecord> records = pass_heartbeats(2, {two, three});
    ASSERT_FALSE(records.empty());
    EXPECT_EQ(node.commit(), 2U);
    acknowledge(records.back());
    EXPECT_EQ(node.commit(), 3U);

    node.ask(two, node.term(), accepted(3));
    const WitnessRecord release = node.only<WitnessRequest>(three).body.record;
    EXPECT_EQ(release, (WitnessRecord{Term{2}, 3, at(2, 3)}));
    EXPECT_THAT(node.core().holders(), ElementsAre(one));
    acknowledge(release);
    EXPECT_THAT(node.core().holders(), IsEmpty());
}

TEST_F(BesideWitness, AMemberThatAnswersAndAdvancesSetsThePace) {
    lead();
    for (int write = 0; write < 5; ++write)
        ASSERT_TRUE(node.propose("a").ok());
    node.persist();
    for (std::uint64_t match = 3; match <= 7; ++match) {
        EXPECT_THAT(pass_heartbeats(19, {two, three}), IsEmpty());
        node.ask(two, node.term(), accepted(match));
        EXPECT_EQ(node.commit(), match);
    }
}

TEST_F(BesideWitness, ASilentMemberHasFailedAfterFourHeartbeats) {
    lead();
    EXPECT_THAT(pass_heartbeats(3, {three}), IsEmpty());
    EXPECT_THAT(pass_heartbeats(1, {three}).at(0).holders, ElementsAre(one));
}

TEST_F(BesideWitness, TheLeadershipIsNeverHandedToTheWitness) {
    lead();
    EXPECT_THAT(pass_heartbeats(1, {two, three}), IsEmpty());
    const Result<void> refused = node.hand_over(three);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::invalid_argument);
    EXPECT_TRUE(node.hand_over(two));
}

TEST_F(BesideWitness, ALargeEntryOnTheLinkExcusesSilenceUpToALongTimeout) {
    lead();
    ASSERT_TRUE(node.propose(std::string(490'000, 'v')).ok());
    node.persist();
    EXPECT_THAT(pass_heartbeats(13, {three}), IsEmpty());
    ASSERT_TRUE(node.propose(std::string(900'000, 'v')).ok());
    node.persist();
    EXPECT_THAT(pass_heartbeats(10, {three}), IsEmpty());
    EXPECT_THAT(pass_heartbeats(1, {three}).at(0).holders, ElementsAre(one));
}

TEST_F(BesideWitness, TheWitnessStandsInForTheLeadersStalledDisk) {
    lead();
    ASSERT_TRUE(node.propose("a").ok());
    node.receive(two, node.term(), accepted(3));
    for (Duration waited = heartbeat; waited < timeout_max; waited += heartbeat) {
        node.pass(heartbeat);
        const std::uint64_t round = node.sent<Heartbeat>(three).back().body.round;
        for (const NodeId peer : {two, three})
            node.receive(peer, node.term(), HeartbeatReply{round, Index{peer == two ? 3U : 0U}});
        EXPECT_THAT(node.core().holders(), IsEmpty());
    }
    node.pass(heartbeat);
    EXPECT_THAT(node.core().holders(), ElementsAre(two));
    EXPECT_TRUE(node.core().is_stood_in_for());
}

TEST_F(BesideWitness, ALeadersDiskThatIsAlwaysBusyHasNotStalled) {
    lead();
    ASSERT_TRUE(node.propose("a").ok());
    for (std::uint64_t last = 4; last < 4 + 3 * timeout_max / heartbeat; ++last) {
        ASSERT_TRUE(node.propose("a").ok());
        node.persist_one();
        node.receive(two, node.term(), accepted(last));
        node.pass(heartbeat);
        const std::uint64_t round = node.sent<Heartbeat>(three).back().body.round;
        for (const NodeId peer : {two, three})
            node.receive(peer, node.term(), HeartbeatReply{round, Index{peer == two ? last : 0U}});
        ASSERT_EQ(node.core().status().durable, Index{last - 1});
        ASSERT_THAT(node.core().holders(), IsEmpty());
    }
}

TEST_F(BesideWitness, ALeaderThatHasMissedTheWitnessTooSuspectsItsOwnLink) {
    lead();
    (void)pass_heartbeats(1, {two, three});
    EXPECT_THAT(pass_heartbeats(3, {}), IsEmpty());
    EXPECT_THAT(pass_heartbeats(2 * timeout_max / heartbeat - 5, {three}), IsEmpty());
    EXPECT_THAT(pass_heartbeats(3, {three}).at(0).holders, ElementsAre(one));
}

TEST_F(BesideWitness, AClosedConnectionIsNoSignOfTheLeadersLink) {
    lead();
    (void)pass_heartbeats(1, {two, three});
    (void)pass_heartbeats(3, {two});
    (void)pass_heartbeats(1, {two, three});
    node.lose(two);
    EXPECT_THAT(node.only<WitnessRequest>(three).body.record.holders, ElementsAre(one));
}

TEST_F(BesideWitness, ACandidateThatIsBeingRemovedAsksTheWitnessLast) {
    const Membership joint{.voters = {two, three, four}, .outgoing = {one, two, three}, .witnesses = {three}};
    node.ask(two, 1, append(at(1, 1), {{at(1, 2), EntryType::membership, encode(joint)}}));
    node.time_out();
    node.ask(two, 2, VoteReply{true, true});
    node.ask(three, 2, WitnessVote{{true, true}});
    ASSERT_EQ(node.kind(), RoleKind::candidate);
    EXPECT_EQ(node.sent<VoteRequest>(four).size(), 1U);
    EXPECT_THAT(node.sent<VoteRequest>(three), IsEmpty());
    node.ask(four, 2, VoteReply{false, true});
    EXPECT_FALSE(node.only<VoteRequest>(three).body.pre);
    node.ask(three, 2, WitnessVote{{false, true}});
    EXPECT_EQ(node.kind(), RoleKind::leader);
}

TEST_F(BesideWitness, ACandidateThatIsBeingAddedAsksTheWitnessOnlyWhenNoOtherVoteIsMissing) {
    const Membership joint{
        .voters = {one, two, three, four, five}, .outgoing = {two, three, four}, .witnesses = {three}};
    node.ask(two, 1, append(at(1, 1), {{at(1, 2), EntryType::membership, encode(joint)}}));
    node.time_out();
    for (const NodeId voter : {two, four})
        node.ask(voter, 2, VoteReply{true, true});
    ASSERT_EQ(node.kind(), RoleKind::candidate);
    EXPECT_THAT(node.sent<VoteRequest>(three), IsEmpty());
    node.ask(five, 2, VoteReply{false, true});
    EXPECT_THAT(node.sent<VoteRequest>(three), IsEmpty());
    node.ask(four, 2, VoteReply{false, true});
    EXPECT_EQ(node.sent<VoteRequest>(three).size(), 1U);
}

TEST_F(BesideWitness, TheOnlyHolderGoesOnWithoutTheWitness) {
    lead();
    node.lose(two);
    acknowledge(node.only<WitnessRequest>(three).body.record);
    node.pass(3 * timeout_max);
    EXPECT_EQ(node.core().quorum_heard(), node.now());  // So leases end.
    ASSERT_TRUE(node.read().ok());
    EXPECT_EQ(node.grants().size(), 1U);
    ASSERT_TRUE(node.propose("a").ok());
    node.persist();
    EXPECT_EQ(node.commit(), 3U);
}

// The record might arrive, and would keep the other member from taking over.
TEST_F(BesideWitness, ALeaderThatHearsNobodyAsksForNothing) {
    lead();
    EXPECT_THAT(pass_heartbeats(9, {}), IsEmpty());
}

TEST_F(BesideWitness, ABlankWitnessIsRestoredOnceTheOtherMemberHasAnswered) {
    lead();
    node.ask(three, node.term(), WitnessReply{0, 77});
    node.pass(heartbeat);
    EXPECT_THAT(node.sent<WitnessRequest>(), IsEmpty());
    node.ask(two, node.term(), HeartbeatReply{node.only<Heartbeat>(two).body.round, node.status().last});
    EXPECT_EQ(node.only<WitnessRequest>(three).body.incarnation, 77U);
}

TEST(WitnessInMembership, IsEncodedOnlyWhereThereIsOne) {
    Membership membership{.voters = {one, two, three}, .directory = Blob::copy_of("names")};
    EXPECT_EQ(encode(membership).view().front(), 0);
    membership.witnesses = {three};
    EXPECT_EQ(encode(membership).size(), encoded_size(membership));
    EXPECT_EQ(decode_membership(encode(membership).view()), membership);
    membership.witnesses = {four};
    EXPECT_EQ(decode_membership(encode(membership).view()), std::nullopt);
}

TEST(WitnessRecords, AreOfTheSendersTermWithASerialAndAPossibleFloor) {
    const auto is_valid = [](const WitnessRecord& record) {
        return is_well_formed({Term{2}, WitnessRequest{record}});
    };
    EXPECT_TRUE(is_valid({Term{2}, 1, at(2, 5)}));
    EXPECT_FALSE(is_valid({Term{1}, 1, at(1, 5)}));
    EXPECT_FALSE(is_valid({Term{2}, 0, at(2, 5)}));
    EXPECT_FALSE(is_valid({Term{2}, 1, at(3, 5)}));
}

}  // namespace
}  // namespace kvbus::raft::test
