// Who gets a vote has the data: nothing waits for it afterwards.
#include "node/membership/catch_up.h"

#include <algorithm>
#include <string>

#include <gmock/gmock.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::Not;

constexpr std::size_t large = 300 << 10;
constexpr int entries = 20;  // far fewer than a busy learner may lack of small ones

class CatchUpTest : public ::testing::Test {
  protected:
    CatchUpTest() {
        cluster.elect(1);
        for (std::uint64_t i = 1; i <= entries; ++i) {
            cluster.request(1, "writer", put(i, "key", std::string(large, 'v')));
            cluster.advance(milliseconds{5});
        }
        EXPECT_EQ(cluster.replies(1, "writer").size(), entries);
        newcomer = cluster.join();
        cluster.disk(newcomer).held = true;
        cluster.request(1, "operator",
                        {.id = 1,
                         .timeout_ms = 800,
                         .body = MemberChange{.kind = MemberChangeKind::add,
                                              .member = NodeId{4},
                                              .name = "n4",
                                              .peer_url = "tcp://n4:4371"}});
        cluster.advance(seconds{1});
    }
    void finish_one_write() {
        cluster.node(newcomer).persisted(cluster.now(), cluster.disk(newcomer).writes.front().id);
        cluster.disk(newcomer).writes.pop_front();
        cluster.advance(milliseconds{1});
    }
    [[nodiscard]] Index match() {
        const raft::Status status = cluster.node(1).core().status();
        const auto learner = std::ranges::find(status.followers, NodeId{4}, &raft::FollowerStatus::id);
        return learner == status.followers.end() ? Index{} : learner->match;
    }
    [[nodiscard]] const std::vector<NodeId>& voters() { return cluster.node(1).core().membership().voters; }

    Cluster cluster{3};
    int newcomer = 0;
};

TEST_F(CatchUpTest, ALearnerThatLacksAFewLargeEntriesDoesNotVoteYet) {
    while (match() == Index{} && !cluster.disk(newcomer).writes.empty())
        finish_one_write();
    ASSERT_GT(match(), Index{}) << "it has something";
    ASSERT_LT(match(), cluster.node(1).core().status().last) << "and not everything";
    EXPECT_THAT(voters(), Not(Contains(NodeId{4})));

    cluster.disk(newcomer).held = false;
    cluster.advance(seconds{1});
    EXPECT_THAT(voters(), Contains(NodeId{4}));
}

// However little that is: it would be as slow with what comes next.
TEST_F(CatchUpTest, ALearnerThatTakesLongerThanAnElectionDoesNotVote) {
    cluster.disk(newcomer).held = false;
    CatchUp catch_up(milliseconds{500}, 1 << 20);
    const auto update = [&](Duration after, std::uint64_t match, std::uint64_t last) {
        const raft::FollowerStatus follower{
            .id = NodeId{4}, .match = Index{match}, .next = Index{match + 1}, .heard_lately = true};
        catch_up.update(Instant{} + after, follower, Index{last}, 0);
        return catch_up.keeps_up(NodeId{4});
    };
    EXPECT_FALSE(update(seconds{1}, 5, 10));
    EXPECT_FALSE(update(seconds{2}, 10, 12)) << "ten entries took a second";
    EXPECT_TRUE(update(milliseconds{2400}, 12, 14)) << "these took less than an election";
    EXPECT_FALSE(update(seconds{3}, 13, 20)) << "the next ones do not";
    EXPECT_TRUE(update(seconds{9}, 20, 20)) << "it has everything";
    EXPECT_TRUE(update(seconds{30}, 20, 21)) << "and had, for as long as nothing was written";
}

}  // namespace
}  // namespace kvbus::node::testing
