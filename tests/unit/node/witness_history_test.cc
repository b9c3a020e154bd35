// How a witness, which is node 3, and members with empty logs judge each other's history (FoundingGuard).
#include <gtest/gtest.h>

#include "node/membership/founding_guard.h"
#include "node/membership/member_plan.h"
#include "raft/membership.h"

namespace kvbus::node {
namespace {

class WitnessHistory : public ::testing::Test {
  protected:
    using Verdict = FoundingGuard::Verdict;
    using Epochs = std::vector<wire::Epoch>;

    static raft::EntryId entry(std::uint64_t term, std::uint64_t index) { return {Term{term}, Index{index}}; }
    static raft::Membership members_with(const Epochs& epochs) {
        std::vector<Member> founders;
        for (const std::string name : {"n1", "n2", "n3"})
            founders.push_back({NodeId{founders.size() + 1}, name, "tcp://" + name + ":4371", {}});
        raft::Membership membership = wire::founding_membership(founders, NodeId{3});
        for (const wire::Epoch& epoch : epochs)
            membership = with_epoch(membership, epoch, wire::epochs_max);
        return membership;
    }
    static raft::WitnessRecord record_of(std::uint64_t term, raft::EntryId floor, const Epochs& epochs) {
        return {Term{term}, 1, floor, {}, {.members = raft::encode(members_with(epochs))}};
    }

    void start(std::uint64_t self, const raft::HardState& stored) {
        config_.self = config_.raft.self = NodeId{self};
        config_.raft.is_witness = self == 3;
        replica.emplace(raft::Core(config_.raft, {stored, members_with({}), {}, {}}, Instant{}),
                        machine::Machine(config_.machine));
        guard.emplace(config_, *replica);
    }
    void start_witness(std::uint64_t term, raft::EntryId floor) {
        start(3, {Term{term}, NodeId{1}, {}, record_of(term, floor, {founding, second})});
    }
    Verdict judge(std::uint64_t from, const wire::LogIdentity& log, wire::PeerBody body) {
        return guard->judge(Instant{},
                            {{.from = NodeId{from}, .to = config_.self, .log = log}, std::move(body)});
    }
    // The leader of term 5 has committed up to index 30, and the last of `epochs` is its newest.
    Verdict judge_record(const Epochs& epochs) {
        return judge(
            1, {.founding = founding, .commit = Index{30}, .newest = epochs.back(), .commit_term = Term{5}},
            raft::Message{Term{5}, raft::WitnessRequest{record_of(5, entry(5, 30), epochs)}});
    }
    Verdict greet_with_data(std::uint64_t from) {
        return judge(from, {.founding = founding, .commit = Index{20}, .newest = second}, wire::Greeting{});
    }
    Verdict greet_empty(std::uint64_t from) { return judge(from, {}, wire::Greeting{}); }

    const wire::Epoch founding{11, Index{2}}, second{13, Index{10}, entry(2, 8)};
    std::optional<Replica> replica;
    std::optional<FoundingGuard> guard;

  private:
    Config config_{.founding_id = 1};
};

TEST_F(WitnessHistory, AFloorOfAnEarlierTermIsNotKnownToBeCommitted) {
    start_witness(3, entry(3, 20));
    EXPECT_EQ(guard->identity_for(NodeId{1}, wire::Greeting{}).value().commit, Index{20});
    start_witness(4, entry(3, 20));
    EXPECT_EQ(guard->identity_for(NodeId{1}, wire::Greeting{}).value().commit, second.index);
}

TEST_F(WitnessHistory, ARecordMustKeepTheCommittedFloorBeforeItsNextEpoch) {
    start_witness(3, entry(3, 20));
    EXPECT_EQ(judge_record({founding, second, {15, Index{22}, entry(3, 20)}}), Verdict::accept);
    EXPECT_EQ(judge_record({founding, second, {15, Index{21}, entry(3, 19)}}), Verdict::drop);
}

TEST_F(WitnessHistory, ARecordMustHaveTheNewestEpochOfTheWitness) {
    start_witness(3, entry(3, 20));
    EXPECT_EQ(judge_record({founding, {15, Index{25}, entry(4, 23)}}), Verdict::drop);
}

TEST_F(WitnessHistory, ANewLeaderNeedNotKnowThatTheNewestEpochIsCommitted) {
    start_witness(3, entry(3, 20));
    EXPECT_EQ(judge(2, {.founding = founding, .commit = Index{5}, .newest = second},
                    raft::Message{Term{4}, raft::WitnessRequest{record_of(4, entry(3, 20), {founding})}}),
              Verdict::accept);
}

TEST_F(WitnessHistory, ALeaderOfAnOlderReleaseSendsNoEpochs) {
    start_witness(3, entry(3, 20));
    EXPECT_EQ(judge(2, {.founding = founding, .commit = Index{20}, .newest = second},
                    raft::Message{Term{4}, raft::WitnessRequest{record_of(4, entry(3, 20), {})}}),
              Verdict::accept);
}

TEST_F(WitnessHistory, ACandidateThatLacksAnEpochIsHeardButALeaderIsNot) {
    start_witness(3, entry(3, 20));
    const wire::LogIdentity behind{.founding = founding, .commit = Index{5}, .newest = founding};
    EXPECT_EQ(judge(2, behind, raft::Message{Term{4}, raft::VoteRequest{true, entry(1, 5)}}),
              Verdict::accept);
    EXPECT_EQ(judge(2, behind, raft::Message{Term{4}, raft::Heartbeat{}}), Verdict::drop);
}

TEST_F(WitnessHistory, IsForeignToAnEmptyMemberOnlyWhileTheOtherIsKnownToBeEmpty) {
    start(1, {});
    EXPECT_EQ(greet_with_data(3), Verdict::accept);
    EXPECT_EQ(greet_empty(2), Verdict::accept);
    EXPECT_EQ(greet_with_data(3), Verdict::foreign);
    EXPECT_EQ(greet_with_data(2), Verdict::accept);
    EXPECT_EQ(greet_with_data(3), Verdict::accept);
}

TEST_F(WitnessHistory, IsNotForeignToAnEmptyMemberThatHasHadALeader) {
    start(1, {});
    replica->role.leader = NodeId{2};
    EXPECT_EQ(greet_with_data(2), Verdict::accept);
    replica->role.leader = {};
    EXPECT_EQ(greet_empty(2), Verdict::accept);
    EXPECT_EQ(greet_with_data(3), Verdict::accept);
}

}  // namespace
}  // namespace kvbus::node
