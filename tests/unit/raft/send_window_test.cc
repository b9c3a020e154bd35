#include "raft/send_window.h"

#include <gtest/gtest.h>

#include "support.h"

namespace kvbus::raft::test {
namespace {

constexpr std::uint64_t mib = 1 << 20;

class SendWindowTest : public testing::Test {
  protected:
    // Acknowledges so much in each heartbeat interval, for 100 intervals.
    std::uint64_t window_at(std::uint64_t bytes) {
        for (int interval = 0; interval < 100; ++interval)
            window.note_acknowledged(config, now += config.heartbeat_interval, bytes);
        return window.bytes(config);
    }

    Config config{.follower_window_bytes = 8 * mib};
    SendWindow window;
    Instant now{};
};

TEST_F(SendWindowTest, FollowsTheRateWithinItsBounds) {
    EXPECT_EQ(window.bytes(config), 8 * mib);
    EXPECT_NEAR(window_at(3 * mib), 12 * mib, 10);
    EXPECT_EQ(window_at(30 * mib), 16 * mib);
    EXPECT_EQ(window_at(mib), 8 * mib);
}

TEST_F(SendWindowTest, StaysWithinWhatTheReserveOfADiskCovers) {
    config.uncommitted_bytes_max = 10 * mib;
    EXPECT_EQ(window_at(30 * mib), 10 * mib);
}

TEST(SendWindowOfALeader, GrowsForAFollowerThatAcknowledgesQuickly) {
    Subject leader({.config = {.append_bytes_max = 1000, .follower_window_bytes = 3000}});
    leader.become_leader();
    leader.acknowledge(two, 1);
    std::uint64_t last = 1;
    for (int entry = 0; entry < 30; ++entry) {
        ASSERT_TRUE(leader.propose(std::string(1000, 'x')).ok());
        last += leader.entries_sent(two).size();
    }
    for (const std::size_t expected : {3, 6, 6}) {
        leader.acknowledge(two, last);
        EXPECT_EQ(leader.entries_sent(two).size(), expected);
        last += expected;
    }
}

}  // namespace
}  // namespace kvbus::raft::test
