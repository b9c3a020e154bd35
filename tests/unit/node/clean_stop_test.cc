// How long a member that was told to stop goes on, and what it waits for.
#include <functional>

#include <gtest/gtest.h>

#include "unit/node/snapshot_fixture.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class Stopping : public ::testing::Test {
  protected:
    explicit Stopping(int nodes = 3, int witness = 0) : cluster(nodes, Config{.founding_id = 1}, witness) {
        cluster.elect(1);
        cluster.advance(100ms);
    }

    void begin_to_stop(int node) { cluster.node(node).begin_to_stop(cluster.now()); }
    // Returns how long the stop takes from now on, but gives up after 12 s.
    Duration wait_for_stop(
        int node, const std::function<void()>& every_100ms = [] {}) {
        Duration waited{};
        for (; !cluster.node(node).may_stop() && waited < 12s; waited += 10ms) {
            if (waited % 100ms == 0s) every_100ms();
            cluster.advance(10ms);
        }
        return waited;
    }
    void step_until(int node, raft::RoleKind kind) {
        for (int steps = 0; steps < 100 && role(node).kind != kind; ++steps)
            cluster.step();
        ASSERT_EQ(role(node).kind, kind);
    }
    void make_two_a_candidate() {
        cluster.request(1, "operator",
                        {.id = 1, .body = MemberChange{.kind = MemberChangeKind::lead, .member = NodeId{2}}});
        step_until(2, raft::RoleKind::candidate);
    }
    void kill(int node) {
        cluster.cut(node);
        cluster.node(1).peer_lost(cluster.now(), NodeId(node));
    }
    void write_entries(int count) {
        for (; count > 0; --count) {
            cluster.request(1, "writer", put(1, "key", "v"));
            cluster.advance(1ms);
        }
    }
    [[nodiscard]] raft::Role role(int node) { return cluster.node(node).core().role(); }

    Cluster cluster;
};

TEST_F(Stopping, ACandidateEndsAtOnce) {
    make_two_a_candidate();
    begin_to_stop(2);
    EXPECT_TRUE(cluster.node(2).may_stop());
}

TEST_F(Stopping, ASecondRequestEndsTheWait) {
    begin_to_stop(1);
    ASSERT_FALSE(cluster.node(1).may_stop());
    begin_to_stop(1);
    EXPECT_TRUE(cluster.node(1).may_stop());
}

TEST_F(Stopping, ALeaderChoosesAgainWhenItsSuccessorDies) {
    cluster.cut(2);
    begin_to_stop(1);
    cluster.advance(10ms);
    ASSERT_EQ(role(1).kind, raft::RoleKind::leader);
    kill(2);
    EXPECT_LE(wait_for_stop(1), 20ms);
    EXPECT_EQ(role(3).kind, raft::RoleKind::leader);
}

// The witness is node 5.
class StoppingOneOfFour : public Stopping {
  protected:
    StoppingOneOfFour() : Stopping(5, 5) {}
};

TEST_F(StoppingOneOfFour, ANewLeaderDoesNotCountOnAMemberThatStoppedBeforeItsElection) {
    kill(4);
    make_two_a_candidate();
    cluster.advance(50ms);
    cluster.cut(1);
    cluster.node(2).peer_lost(cluster.now(), NodeId{1});
    const Term term = role(2).term;
    begin_to_stop(2);
    EXPECT_LE(wait_for_stop(2), 300ms);
    EXPECT_EQ(role(3).term, term);
}

TEST_F(StoppingOneOfFour, ALeaderDoesNotCountOnAMemberThatHasFallenSilent) {
    kill(4);
    cluster.cut(3);
    cluster.advance(400ms);  // That is more than the silence of a failure, and less than an election timeout.
    const Term term = role(1).term;
    begin_to_stop(1);
    EXPECT_LE(wait_for_stop(1), 300ms);
    EXPECT_EQ(role(2).term, term);
}

// The witness is node 3.
class StoppingBesideWitness : public Stopping {
  protected:
    StoppingBesideWitness() : Stopping(3, 3) {}

    // Stands for node 2, which is cut off: it answers a heartbeat, and has stored so many more entries.
    void answer_for_two(std::uint64_t entries, raft::Room room = raft::Room::enough) {
        const raft::Status status = cluster.node(1).core().status();
        const Index match = status.followers.at(0).match + entries;
        for (const raft::Message& reply :
             {raft::Message{status.role.term, raft::AppendReply{.accepted = true, .match = match}},
              raft::Message{status.role.term, raft::HeartbeatReply{1, match, room}}})
            cluster.deliver(1, cluster.frame(2, 1, reply));
    }
    void leave_two_behind(int entries) {
        kill(2);
        write_entries(entries);
        answer_for_two(1);
        cluster.settle();
    }
};

// The new leader has no report of the other member's disk at first, and must wait for that too.
TEST_F(StoppingBesideWitness, ACandidateWinsItsElectionAndHandsTheLeadershipBack) {
    const Term term = role(1).term;
    make_two_a_candidate();
    begin_to_stop(2);
    EXPECT_LE(wait_for_stop(2), 200ms);
    EXPECT_EQ(role(1).kind, raft::RoleKind::leader);
    EXPECT_EQ(role(1).term, term + 2);
    EXPECT_EQ(cluster.node(2).core().last(), cluster.node(1).core().last());
}

TEST_F(StoppingBesideWitness, ACandidateThatGetsNoVoteEndsAfterAnElectionTimeout) {
    make_two_a_candidate();
    cluster.cut(2);
    begin_to_stop(2);
    EXPECT_EQ(wait_for_stop(2), 500ms);
}

TEST_F(StoppingBesideWitness, ALeaderWaitsAnElectionTimeoutForAReportOfDiskSpace) {
    cluster.cut(2);
    const auto answer = [&] { answer_for_two(0, raft::Room::unknown); };
    answer();
    begin_to_stop(1);
    EXPECT_EQ(wait_for_stop(1, answer), 500ms);
}

TEST_F(StoppingBesideWitness, ALeaderWaitsTenSecondsForAMemberThatCatchesUp) {
    leave_two_behind(200);
    begin_to_stop(1);
    EXPECT_EQ(wait_for_stop(1, [&] { answer_for_two(1); }), 10s);
}

TEST_F(StoppingBesideWitness, ALeaderDoesNotWaitForAMemberWhoseDiskHasStalled) {
    cluster.disk(2).held = true;
    write_entries(100);
    cluster.advance(1100ms);
    begin_to_stop(1);
    EXPECT_LE(wait_for_stop(1), 10ms);
}

TEST_F(StoppingBesideWitness, ALeaderRepeatsTheTransferOnlyWhileItsSuccessorLacksEntries) {
    leave_two_behind(13);
    begin_to_stop(1);
    const Duration waited = wait_for_stop(1, [&] {
        const raft::Status status = cluster.node(1).core().status();
        answer_for_two(status.followers.at(0).match < status.last ? 1 : 0);
    });
    EXPECT_EQ(waited / 500ms, 3);  // The last entry arrives during the third attempt.
}

TEST_F(StoppingBesideWitness, ALeaderDoesNotHandOverToAMemberThatWouldHaveNoQuorum) {
    const Term term = role(1).term;
    kill(3);
    begin_to_stop(1);
    EXPECT_LE(wait_for_stop(1), 10ms);
    EXPECT_EQ(role(2).term, term);
}

TEST_F(StoppingBesideWitness, ALeaderDoesNotWaitForTheReleaseOfAWitnessThatHasDied) {
    leave_two_behind(2);
    kill(2);
    kill(3);
    begin_to_stop(1);
    EXPECT_LE(wait_for_stop(1), 10ms);
}

TEST_F(StoppingBesideWitness, ALeaderWaitsTwoElectionTimeoutsForTheRelease) {
    kill(2);
    write_entries(1);
    cluster.disk(3).held = true;
    begin_to_stop(1);
    EXPECT_EQ(wait_for_stop(1) / 100ms, 10);
}

TEST_F(StoppingBesideWitness, AFormerLeaderWaitsForTheEpochOfItsSuccessor) {
    begin_to_stop(1);
    step_until(2, raft::RoleKind::leader);
    const Index no_op = cluster.node(2).core().last();
    for (int steps = 0; steps < 100 && cluster.node(2).core().commit() < no_op; ++steps)
        cluster.step();
    cluster.disk(2).held = true;  // So the epoch does not commit.
    cluster.advance(200ms);
    EXPECT_FALSE(cluster.node(1).may_stop());
    cluster.disk(2).held = false;
    EXPECT_LE(wait_for_stop(1), 100ms);
}

TEST_F(StoppingBesideWitness, AFormerLeaderDoesNotWaitForEverForASuccessorThatCommitsNothing) {
    begin_to_stop(1);
    step_until(2, raft::RoleKind::leader);
    for (const int node : {2, 3})
        cluster.disk(node).held = true;
    EXPECT_EQ(wait_for_stop(1) / 100ms, 10);
}

struct StoppingBesideSnapshot : Snapshots {
    StoppingBesideSnapshot() : Snapshots(3, 3) {}
};

TEST_F(StoppingBesideSnapshot, ALeaderWaitsForAMemberThatLoadsIt) {
    cut_off(2);
    for (int i = 0; i < 6; ++i)
        write_much();
    cluster.disk(2).held = true;
    cluster.heal();
    cluster.advance(2s);
    ASSERT_FALSE(cluster.disk(2).loads.empty());
    cluster.node(1).begin_to_stop(cluster.now());
    cluster.advance(5s);
    EXPECT_FALSE(cluster.node(1).may_stop());
    cluster.disk(2).held = false;
    cluster.advance(1s);
    EXPECT_TRUE(cluster.node(1).may_stop());
    EXPECT_EQ(cluster.node(2).core().role().kind, raft::RoleKind::leader);
}

}  // namespace
}  // namespace kvbus::node::testing
