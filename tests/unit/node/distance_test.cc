// Members whose round trip is far longer than the interval at which they repeat requests.
#include <gtest/gtest.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class Distance : public ::testing::Test {
  protected:
    void SetUp() override {
        cluster.set_round_trip(milliseconds{1200});
        await_leader(seconds{60});
        cluster.advance(seconds{5});
    }
    void await_leader(Duration limit) {
        leader = 0;
        for (const Instant end = cluster.now() + limit; leader == 0; cluster.advance(milliseconds{10})) {
            ASSERT_LT(cluster.now(), end);
            for (const int node : {1, 2, 3})
                if (cluster.node(node).core().role().kind == raft::RoleKind::leader) leader = node;
        }
        follower = leader % 3 + 1;
    }
    bool is_served(int node, const wire::RequestBody& body) {
        cluster.request(node, "client", {.id = 1, .body = body});
        cluster.advance(seconds{4});
        const auto replies = cluster.replies(node, "client");
        return replies.size() == 1 && !std::holds_alternative<Error>(replies[0].body);
    }

    Cluster cluster{3, Config{.raft = {.election_timeout_min = seconds{10},
                                       .election_timeout_max = seconds{20},
                                       .stall_min = milliseconds{150},
                                       .campaigns_after_restart = true},
                              .read_probe_interval = seconds{1}}};
    int leader = 0;
    int follower = 0;
};

TEST_F(Distance, EveryMemberReadsAndKnowsTheTimeLeftOfALease) {
    ASSERT_TRUE(is_served(follower, machine::without_session(machine::LeaseGrant{LeaseId{1}, seconds{600}})));
    ASSERT_TRUE(is_served(follower, machine::without_session(machine::LeaseKeepAlive{LeaseId{1}})));
    for (const int node : {1, 2, 3}) {
        EXPECT_TRUE(is_served(node, get(1, "k").body)) << node;
        EXPECT_TRUE(is_served(node, wire::LeaseStatusRequest{LeaseId{1}})) << node;
        EXPECT_EQ(cluster.node(node).health(), Health::good);
    }
    EXPECT_EQ(cluster.sent<wire::Forward>(follower).size(), 2U) << "no write was sent twice";
}

TEST_F(Distance, ACrashedLeaderIsReplacedInOneTerm) {
    const Term term = cluster.node(leader).core().role().term;
    cluster.cut(leader);
    cluster.restart(leader);
    cluster.advance(seconds{1});
    for (const int node : {1, 2, 3})
        cluster.node(node).peer_lost(cluster.now(), NodeId{static_cast<std::uint64_t>(leader)});
    ASSERT_NO_FATAL_FAILURE(await_leader(seconds{4}));
    EXPECT_EQ(cluster.node(leader).core().role().term, term + 1);
}

TEST_F(Distance, ARestartOfAllWaitsForNoTimeoutAndARestartOfOneDisturbsNobody) {
    const raft::Role role = cluster.node(leader).core().role();
    cluster.restart(follower);
    cluster.advance(seconds{5});
    EXPECT_EQ(cluster.node(leader).core().role(), role);

    cluster.set_round_trip({});
    cluster.advance(seconds{1});
    for (const int node : {1, 2, 3})
        cluster.restart(node);
    await_leader(seconds{1});
}

TEST_F(Distance, ALeaderThatGaveUpCampaignsWhenALateReplyArrives) {
    const Term term = cluster.node(leader).core().role().term;
    cluster.cut(leader);
    cluster.advance(seconds{12});
    ASSERT_EQ(cluster.node(leader).core().role().kind, raft::RoleKind::follower);
    cluster.deliver(leader, cluster.frame(follower, leader, raft::Message{term, raft::HeartbeatReply{1}}));
    cluster.step();
    EXPECT_EQ(cluster.node(leader).core().role().kind, raft::RoleKind::pre_candidate);
}

TEST_F(Distance, AFollowerThatItsLeaderCannotHearIsNotReady) {
    for (const Instant end = cluster.now() + seconds{25}; cluster.now() < end; cluster.step())
        cluster.transport(follower).frames.clear();
    EXPECT_EQ(cluster.node(follower).health(), Health::behind);
    cluster.advance(seconds{3});
    EXPECT_EQ(cluster.node(follower).health(), Health::good);
}

}  // namespace
}  // namespace kvbus::node::testing
