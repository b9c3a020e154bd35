// The part of the leader's log that its followers still need (Core::log_needed_after).
#include "leader_fixture.h"

namespace kvbus::raft::test {
namespace {

constexpr int heartbeats_of_absence = 5 * timeout_max / heartbeat + 1;

// The leader and node 2 have the log up to index 6, and node 3 has it up to index 2.
class NeededLog : public Leading {
  protected:
    NeededLog() {
        lead();
        for (int entry = 0; entry < 4; ++entry)
            write({two});
    }
    // Node 3 needs the snapshot, and node 2 is one entry beyond it.
    void compact_through(std::uint64_t index) {
        (void)node.publish(index);
        write({two});
        node.receive(three, 2, rejected(3, at(2, 2)));
        ASSERT_TRUE(node.status().followers.at(1).needs_snapshot);
    }
    [[nodiscard]] std::optional<Index> needed(std::uint64_t absent_min) const {
        return node.core().log_needed_after(Index{absent_min});
    }
};

TEST_F(NeededLog, BeginsAtTheSlowestReader) {
    EXPECT_EQ(needed(100), Index{2});
    write({three});
    EXPECT_EQ(needed(100), Index{6});
}

TEST_F(NeededLog, OfAMemberThatHasDiedIsKeptOnlyIfItIsShort) {
    node.lose(three);
    EXPECT_EQ(needed(2), Index{2});
    EXPECT_EQ(needed(3), Index{6});
}

TEST_F(NeededLog, IsNotKeptForAMemberWhoseNextEntryIsGone) {
    (void)node.publish(4);
    EXPECT_EQ(needed(0), Index{6});
}

TEST_F(NeededLog, FollowsTheSnapshotThatAMemberLoadsHoweverLongThatTakes) {
    compact_through(4);
    pass_heartbeats(heartbeats_of_absence, {two, three});
    EXPECT_EQ(needed(7), Index{6});
}

TEST_F(NeededLog, OutlastsNewerSnapshotsWhileAMemberInstallsTheFirst) {
    compact_through(4);
    write({two});
    (void)node.publish(6);
    write({two});
    EXPECT_EQ(needed(100), Index{6});
    (void)node.publish(8);  // as for a disk that is short
    EXPECT_EQ(needed(100), Index{8});
}

TEST_F(NeededLog, IsGivenUpAfterEightNewerSnapshots) {
    compact_through(4);
    for (int snapshot = 1; snapshot <= 8; ++snapshot) {
        EXPECT_EQ(needed(100), Index{6});
        write({two});
        (void)node.publish(6);
    }
    EXPECT_EQ(needed(100), node.status().last);
}

TEST_F(NeededLog, IsNotKeptForAnAbsentMemberThatNeedsASnapshotAnyway) {
    compact_through(4);
    pass_heartbeats(heartbeats_of_absence, {two});
    EXPECT_EQ(needed(0), Index{7});
}

TEST_F(Leading, KeepsTheLogFromTheProbeOfAMemberThatHasAcknowledgedNothing) {
    node.become_leader();
    node.acknowledge(two, 2);
    EXPECT_EQ(node.core().log_needed_after(Index{1}), Index{1});
}

TEST_F(Leading, KeepsTheLogForAMemberThatAnswersUntilItsFirstSyncIsOverdue) {
    node.become_leader();
    node.acknowledge(two, 2);
    pass_heartbeats(2, {two, three});
    EXPECT_EQ(node.core().log_needed_after(Index{100}), Index{1});
    pass_heartbeats(heartbeats_of_absence, {two, three});
    EXPECT_NE(node.core().log_needed_after(Index{100}), Index{1});
}

TEST(NeededLogBesideWitness, IsNotKeptForTheWitness) {
    Subject node({.log = {1}, .witness = three});
    node.become_leader();
    node.acknowledge(two, 2);
    EXPECT_EQ(node.core().log_needed_after(Index{}), Index{2});
}

}  // namespace
}  // namespace kvbus::raft::test
