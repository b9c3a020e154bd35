// Which followers that are behind set the writers' pace (node/replication/followers.h).
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

// A writer offers 100 writes a second, which are 2 MB. Node 4 has a slow disk.
class SlowFourthMember : public ::testing::Test {
  protected:
    explicit SlowFourthMember(int nodes = 3, int witness = 0)
        : cluster(nodes, Config{.vote_lag_bytes_max = 200'000}, witness) {
        cluster.elect(1);
    }

    void add_learner(bool stays_learner) {
        cluster.disk(cluster.join()).held = true;
        ask({.kind = MemberChangeKind::add,
             .member = NodeId{4},
             .name = "n4",
             .peer_url = "tcp://n4:4371",
             .stays_learner = stays_learner});
    }
    void ask(const MemberChange& change) { cluster.request(1, "operator", {.id = 1, .body = change}); }
    void ask_for_promotion_in_vain() {
        (void)cluster.replies(1, "operator");
        ask({.kind = MemberChangeKind::promote, .member = NodeId{4}});
        cluster.settle();
        ASSERT_EQ(std::get<Error>(cluster.replies(1, "operator").at(0).body).code, Code::not_caught_up);
    }

    enum class SlowDisk : std::uint8_t {
        late,       // Syncs take 150 ms each, so the member keeps up at a distance of 300 kB or more.
        very_late,  // Syncs take 600 ms each, so no round is as short as an election timeout.
        narrow,     // It stores ten writes a second, so the member falls behind.
    };
    // Returns the number of writes that were committed.
    std::uint64_t write_for(Duration time, SlowDisk slow) {
        const Revision before = cluster.node(1).machine().revision();
        const std::uint64_t writes_per_sync = slow == SlowDisk::very_late ? 60
                                              : slow == SlowDisk::late    ? 15
                                                                          : 10;
        FakeDisk& disk = cluster.disk(4);
        if (!std::exchange(disk.held, true)) syncing_.reset();
        for (const Instant end = cluster.now() + time; cluster.now() < end; cluster.advance(10ms)) {
            cluster.request(1, "writer", put(++requests_, "key", std::string(20'000, 'v')));
            if (requests_ % writes_per_sync != 0) continue;
            if (syncing_) cluster.node(4).persisted(cluster.now(), *std::exchange(syncing_, {}));
            if (disk.writes.empty()) continue;
            syncing_ = slow == SlowDisk::narrow ? disk.writes.front().id : disk.writes.back().id;
            std::erase_if(disk.writes, [&](const raft::Write& write) { return write.id <= *syncing_; });
        }
        return cluster.node(1).machine().revision().value - before.value;
    }
    [[nodiscard]] raft::Health health() { return cluster.node(1).core().status().followers.at(2).health; }
    [[nodiscard]] bool votes() {
        return std::ranges::binary_search(cluster.node(1).core().membership().voters, NodeId{4});
    }

    Cluster cluster;

  private:
    std::uint64_t requests_ = 0;
    std::optional<raft::WriteId> syncing_;  // The sync in progress ends with this write.
};

TEST_F(SlowFourthMember, GetsItsVoteDuringAFlood) {
    add_learner(false);
    (void)write_for(4s, SlowDisk::late);
    EXPECT_TRUE(votes());
}

TEST_F(SlowFourthMember, SetsThePaceForTenSecondsAfterARefusedPromotion) {
    add_learner(true);
    (void)write_for(1500ms, SlowDisk::late);
    ASSERT_EQ(health(), raft::Health::current);
    EXPECT_EQ(write_for(500ms, SlowDisk::late), 50U);
    ask_for_promotion_in_vain();
    EXPECT_LT(write_for(1s, SlowDisk::late), 90U);

    cluster.disk(4).held = false;
    cluster.advance(9s);
    EXPECT_EQ(write_for(1s, SlowDisk::late), 100U);
}

TEST_F(SlowFourthMember, SetsThePaceAsALearnerThatLagsOnlyOnceItsPromotionIsWanted) {
    add_learner(true);
    cluster.disk(4).held = false;
    cluster.advance(200ms);
    EXPECT_EQ(write_for(1s, SlowDisk::narrow), 100U);
    ASSERT_EQ(health(), raft::Health::lagging);
    ask_for_promotion_in_vain();
    EXPECT_LE(write_for(1s, SlowDisk::narrow), 25U);
}

TEST_F(SlowFourthMember, SetsThePaceWhileItCatchesUpAlsoAsALearnerThatWantsNoVote) {
    std::uint64_t requests = 0;
    const auto write_ten = [&] {
        for (int count = 0; count < 10; ++count, cluster.advance(10ms))
            cluster.request(1, "writer", put(++requests, "key", std::string(20'000, 'v')));
    };
    // The learner would store its whole backlog in one sync, so this answers for it, entry by entry.
    const auto write_for_a_second = [&] {
        const Revision before = cluster.node(1).machine().revision();
        for (int step = 0; step < 10; ++step) {
            const raft::Status status = cluster.node(1).core().status();
            const Index match = status.followers.at(2).match + 1;
            const raft::Message reply{status.role.term, raft::AppendReply{.accepted = true, .match = match}};
            cluster.deliver(1, cluster.frame(4, 1, reply));
            write_ten();
        }
        return cluster.node(1).machine().revision().value - before.value;
    };
    while (requests < 30)
        write_ten();
    add_learner(true);
    cluster.settle();
    (void)write_for_a_second();
    ASSERT_EQ(health(), raft::Health::catching_up);
    EXPECT_LE(write_for_a_second(), 25U);
}

TEST_F(SlowFourthMember, IsNamedInTheStatusWhileWritesWaitForIt) {
    const auto status = [&] { return cluster.node(1).status(cluster.now()); };
    add_learner(true);
    cluster.disk(4).held = false;
    cluster.advance(200ms);
    (void)write_for(1s, SlowDisk::narrow);
    EXPECT_EQ(status().slows_writes, 0U);
    ask_for_promotion_in_vain();
    (void)write_for(1s, SlowDisk::narrow);
    EXPECT_EQ(status().slows_writes, 1U);
    EXPECT_EQ(status().slows_writes_for, "n4");

    cluster.disk(4).held = false;
    cluster.advance(7s);
    EXPECT_EQ(status().slows_writes, 0U);
    EXPECT_EQ(status().slows_writes_for, "");
}

class SlowFourthMemberBesideWitness : public SlowFourthMember {
  protected:
    SlowFourthMemberBesideWitness() : SlowFourthMember(5, 5) {}
};

TEST_F(SlowFourthMemberBesideWitness, SetsThePaceOnlyWhileTheWitnessStandsIn) {
    EXPECT_EQ(write_for(1s, SlowDisk::narrow), 100U);
    ASSERT_EQ(health(), raft::Health::lagging);
    cluster.cut(3);
    cluster.node(1).peer_lost(cluster.now(), NodeId{3});
    const std::uint64_t paced = write_for(1s, SlowDisk::narrow);
    EXPECT_GE(paced, 10U);
    EXPECT_LE(paced, 25U);
}

TEST_F(SlowFourthMemberBesideWitness, SetsNoPaceByLongSyncsOnceItHasWhatItMissed) {
    cluster.cut(4);
    cluster.node(1).peer_lost(cluster.now(), NodeId{4});
    (void)write_for(1s, SlowDisk::very_late);
    cluster.heal();
    (void)write_for(3s, SlowDisk::very_late);
    EXPECT_EQ(write_for(2s, SlowDisk::very_late), 200U);
}

}  // namespace
}  // namespace kvbus::node::testing
