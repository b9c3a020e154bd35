#include "node/replication/catch_up_pace.h"

#include <string>

#include <gtest/gtest.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

constexpr Instant pace_start{1h};

void update(CatchUpPace& pace, std::initializer_list<CatchUpPace::Reader> readers) {
    pace.update(std::span(readers.begin(), readers.size()));
}

// Writes of 1,000 bytes at one instant.
int count_passing(CatchUpPace& pace) {
    int count = 0;
    for (; pace.next_write() <= pace_start && count < 1000; ++count)
        pace.note_write(pace_start, 1000);
    return count;
}

TEST(PaceOfWriters, IsThreeQuartersOfTheSlowestReader) {
    CatchUpPace pace;
    update(pace, {{NodeId{2}, 5000, true}, {NodeId{3}, 0, true}});
    EXPECT_EQ(count_passing(pace), 1) << "what was delivered before earns nothing";
    update(pace, {{NodeId{2}, 105'000, true}, {NodeId{3}, 40'000, true}});
    EXPECT_EQ(count_passing(pace), 29);
}

TEST(PaceOfWriters, HasNoLimitWithoutAReaderThatSetsIt) {
    CatchUpPace pace;
    EXPECT_EQ(count_passing(pace), 1000);
    update(pace, {{NodeId{2}, 0, false}});
    EXPECT_EQ(count_passing(pace), 1000);
    update(pace, {{NodeId{2}, 0, true}});
    EXPECT_EQ(count_passing(pace), 0);
    update(pace, {});
    EXPECT_EQ(count_passing(pace), 1000);
}

TEST(PaceOfWriters, CountsCreditFromTheFirstRound) {
    CatchUpPace pace;
    update(pace, {{NodeId{2}, 0, false}});
    update(pace, {{NodeId{2}, 8000, false}});
    update(pace, {{NodeId{2}, 8000, true}});
    EXPECT_EQ(count_passing(pace), 6);
}

TEST(PaceOfWriters, SavesNoMoreCreditThanTheReaderLacks) {
    CatchUpPace pace;
    update(pace, {{NodeId{2}, 0, true}});
    update(pace, {{NodeId{2}, 800'000, true, 5000}});
    EXPECT_EQ(count_passing(pace), 5);
}

TEST(PaceOfWriters, NeverFallsBelowItsMinimumAndLeavesNoDebtThere) {
    CatchUpPace pace;
    update(pace, {{NodeId{2}, 0, true}});
    Instant now = pace_start - 10s;
    for (int write = 0; write < 8; ++write, now = pace.next_write())
        pace.note_write(now, 256 << 10);
    EXPECT_NEAR(static_cast<double>(to_milliseconds(now - pace_start)), -2000, 5);
    pace.note_write(pace_start, 1000);
    update(pace, {{NodeId{2}, 4000, true}});
    EXPECT_EQ(count_passing(pace), 2);
}

// The disk of node 3 finishes one write in 100 ms, and a writer offers ten times as much.
class SlowThirdMember : public ::testing::Test {
  protected:
    SlowThirdMember() { cluster.elect(1); }

    // Returns the number of writes that were committed.
    std::uint64_t write_for(Duration time, std::size_t value_bytes = 20'000) {
        const Revision before = cluster.node(1).machine().revision();
        for (const Instant end = cluster.now() + time; cluster.now() < end; cluster.advance(10ms)) {
            cluster.request(1, "writer", put(++requests_, "key", std::string(value_bytes, 'v')));
            FakeDisk& disk = cluster.disk(3);
            if (!disk.held || disk.writes.empty() || requests_ % 10 != 0) continue;
            cluster.node(3).persisted(cluster.now(), disk.writes.front().id);
            disk.writes.pop_front();
        }
        return cluster.node(1).machine().revision().value - before.value;
    }
    [[nodiscard]] raft::Health health() { return cluster.node(1).core().status().followers.at(1).health; }

    Cluster cluster{3, Config{.raft = {.append_bytes_max = 30'000, .follower_window_bytes = 30'000}}};

  private:
    std::uint64_t requests_ = 0;
};

TEST_F(SlowThirdMember, SlowsNobodyDownWhileItsWindowSuffices) {
    cluster.disk(3).held = true;
    (void)write_for(1s, 10);
    EXPECT_EQ(health(), raft::Health::lagging);
    EXPECT_EQ(write_for(1s, 10), 100U);
}

TEST_F(SlowThirdMember, SetsThePaceOnceItsWindowHoldsCommittedEntriesBack) {
    cluster.disk(3).held = true;
    (void)write_for(1s);
    const std::uint64_t paced = write_for(1s);
    EXPECT_GE(paced, 10U);
    EXPECT_LE(paced, 25U);
}

TEST_F(SlowThirdMember, SetsThePaceAfterAFailureUntilItFailsAgain) {
    cluster.node(1).peer_lost(cluster.now(), NodeId{3});
    cluster.cut(3);
    EXPECT_EQ(write_for(500ms), 50U);
    cluster.heal();
    cluster.disk(3).held = true;
    (void)write_for(1s);
    EXPECT_EQ(health(), raft::Health::catching_up);
    const std::uint64_t paced = write_for(1s);
    EXPECT_GE(paced, 10U);
    EXPECT_LE(paced, 25U);

    cluster.node(1).peer_lost(cluster.now(), NodeId{3});
    cluster.cut(3);
    EXPECT_GE(write_for(1s), 100U);
}

}  // namespace
}  // namespace kvbus::node::testing
