// Who gets a vote has the data: nothing waits for it afterwards.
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
    std::uint64_t id = entries;
    const auto write_and_finish_after = [&](Duration time) {
        const raft::WriteId submitted = cluster.disk(newcomer).finish();
        cluster.request(1, "writer", put(++id, "key", "small"));
        cluster.advance(time);
        cluster.node(newcomer).persisted(cluster.now(), submitted);
        cluster.advance(milliseconds{1});
    };
    for (int round = 0; round < 8; ++round)
        write_and_finish_after(milliseconds{700});
    ASSERT_LE(cluster.node(1).core().last() - match(), 2U);
    EXPECT_THAT(voters(), Not(Contains(NodeId{4})));

    for (int round = 0; round < 4 && !cluster.disk(newcomer).writes.empty(); ++round)
        write_and_finish_after(milliseconds{100});
    EXPECT_THAT(voters(), Contains(NodeId{4}));
}

}  // namespace
}  // namespace kvbus::node::testing
