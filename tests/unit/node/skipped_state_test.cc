// A node that starts without its state, since it expects a snapshot.
#include <chrono>

#include <gtest/gtest.h>

#include "unit/node/snapshot_fixture.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class SkippedState : public Snapshots {
  protected:
    void SetUp() override {
        write_much();
        cluster.advance(2s);
        cut_off(3);
    }
    void fall_behind() {
        for (int round = 0; round < 3; ++round)
            write_much();
    }
    // A process ends in the turn in which its node gives up.
    bool gives_up_within(Duration time) {
        for (const Instant end = cluster.now() + time;
             cluster.now() < end && !cluster.node(3).has_lost_state();)
            cluster.advance(1ms);
        return cluster.node(3).has_lost_state();
    }
};

TEST_F(SkippedState, IsReplacedByTheLeadersSnapshot) {
    fall_behind();
    cluster.restart(3, true);
    for (int step = 0; step < 100; ++step)
        cluster.step();
    cluster.request(3, "r", get(1, "k1", true));
    cluster.request(3, "s", {.id = 1, .body = wire::StatusRequest{}});
    cluster.step();
    for (const char* client : {"r", "s"})
        EXPECT_EQ(std::get<Error>(cluster.replies(3, client).at(0).body).code, Code::unavailable);

    catch_up(3);
    EXPECT_FALSE(gives_up_within(30s));
    EXPECT_TRUE(is_whole(3));
    EXPECT_TRUE(cluster.node(3).serving());
    EXPECT_EQ(status(3).snapshots_installed, 1U);
}

TEST_F(SkippedState, DoesNotKeepTheNodeFromElectingTheNextLeader) {
    fall_behind();
    cluster.restart(3, true);
    cluster.heal();
    cluster.cut(1);
    EXPECT_FALSE(gives_up_within(15s));
    EXPECT_EQ(status(2).role, "leader");
    EXPECT_TRUE(is_whole(3));
}

TEST_F(SkippedState, IsNotNeededHoweverLongTheSnapshotLoads) {
    fall_behind();
    cluster.restart(3, true);
    cluster.disk(3).held = true;
    cluster.heal();
    EXPECT_FALSE(gives_up_within(30s));
    ASSERT_EQ(cluster.disk(3).loads.size(), 1U);
}

TEST_F(SkippedState, IsNeededIfNoSnapshotComes) {
    fall_behind();
    cluster.restart(3, true);
    EXPECT_FALSE(gives_up_within(5s));
    EXPECT_EQ(status(3).role, "follower");
    EXPECT_TRUE(gives_up_within(10s));
    cluster.restart(3);
    EXPECT_GT(status(3).keys, 0U) << "as far as the stored commit index";
}

TEST_F(SkippedState, IsNeededIfTheDiskHasNoRoomForTheSnapshot) {
    fall_behind();
    cluster.restart(3, true);
    cluster.disk(3).free_bytes = bytes_left_to_log;
    cluster.heal();
    EXPECT_TRUE(gives_up_within(15s));
}

TEST_F(SkippedState, IsNeededIfTheLogContinues) {
    cluster.request(1, "w", put(1, "k1", "new"));
    cluster.advance(60ms);
    cluster.restart(3, true);
    cluster.heal();
    EXPECT_TRUE(gives_up_within(1s));
    EXPECT_EQ(status(3).keys, 0U);
    cluster.restart(3);
    catch_up(3);
    EXPECT_TRUE(is_whole(3));
}

TEST_F(SkippedState, IsNotTakenForACorruptOne) {
    cluster.heal();
    cluster.request(1, "w", put(1, "k1", "new"));
    cluster.advance(100ms);
    cluster.node(3).store_commit_index(cluster.now());
    cluster.advance(10ms);
    cluster.restart(3, true);
    EXPECT_FALSE(gives_up_within(5s));
    EXPECT_FALSE(cluster.disk(3).corrupt);
}

}  // namespace
}  // namespace kvbus::node::testing
