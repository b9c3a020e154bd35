// Keep-alives that the leader serves from its memory, and what a change of leader does to leases.
#include <gmock/gmock.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class Delegation : public ::testing::Test {
  protected:
    static constexpr LeaseId lease{7};

    void SetUp() override { cluster.elect(1); }

    void ask(int node, machine::Change change) {
        cluster.request(node, "c", {.id = 1, .body = machine::without_session(std::move(change))});
        cluster.settle();
    }
    Code code_of(int node, machine::Change change) {
        ask(node, std::move(change));
        return end_of(cluster, node, "c").value_or(End{Code::timeout}).code;
    }
    Code keep_alive(int node) { return code_of(node, machine::LeaseKeepAlive{lease}); }
    void grant(std::chrono::milliseconds ttl) {
        ASSERT_EQ(code_of(1, machine::LeaseGrant{lease, ttl}), Code::ok);
    }
    void keep_alive_for(std::chrono::seconds time) {
        for (auto passed = 0s; passed < time; ++passed) {
            cluster.advance(1s);
            ASSERT_EQ(keep_alive(1 + static_cast<int>(passed.count() % 3)), Code::ok);
        }
    }
    bool lives(int node) { return cluster.node(node).machine().lease_count() == 1; }
    std::size_t entries() { return cluster.disk(1).log.entries.size(); }

    // Cuts the leader off until another node leads.
    void change_leader() {
        const int former = leader;
        cluster.cut(former);
        while (leader == former || cluster.node(leader).core().role().kind != raft::RoleKind::leader) {
            cluster.advance(1ms);
            leader = leader % 3 + 1;
        }
        cluster.heal();
    }

    Cluster cluster{3};
    int leader = 1;
};

TEST_F(Delegation, OnlyTheFirstKeepAliveIsWritten) {
    grant(3s);
    ASSERT_EQ(keep_alive(1), Code::ok);
    const std::size_t before = entries();
    keep_alive_for(30s);
    EXPECT_EQ(entries(), before);
}

TEST_F(Delegation, ALeaseEndsOneTtlAfterItsLastKeepAlive) {
    grant(3s);
    keep_alive_for(10s);
    cluster.advance(2990ms);
    EXPECT_TRUE(lives(1));
    cluster.advance(60ms);
    EXPECT_FALSE(lives(1) || lives(2) || lives(3));
    EXPECT_EQ(keep_alive(2), Code::lease_not_found);
}

TEST_F(Delegation, ALeaderWithoutAQuorumAcknowledgesNoKeepAlive) {
    grant(3s);
    keep_alive_for(2s);
    cluster.cut(1);
    ask(1, machine::LeaseKeepAlive{lease});
    cluster.advance(2s);
    EXPECT_FALSE(end_of(cluster, 1, "c"));
    cluster.heal();
    cluster.advance(500ms);
    EXPECT_EQ(end_of(cluster, 1, "c").value().code, Code::unavailable);
}

TEST_F(Delegation, ARevokedLeaseIsNotRenewed) {
    grant(3s);
    keep_alive_for(2s);
    ASSERT_EQ(code_of(1, machine::LeaseRevoke{lease}), Code::ok);
    EXPECT_EQ(keep_alive(1), Code::lease_not_found);
}

TEST_F(Delegation, ANewLeaderGivesARenewedLeaseOneFullTtl) {
    grant(5s);
    keep_alive_for(20s);
    change_leader();
    cluster.advance(4990ms);
    EXPECT_TRUE(lives(leader));
    cluster.advance(60ms);
    EXPECT_FALSE(lives(leader));
}

TEST_F(Delegation, ANewLeaderIgnoresTheTimeOfALeaderBeforeItsPredecessor) {
    const wire::ClockNotice delayed{cluster.node(1).core().role().term, 100s};
    change_leader();
    cluster.advance(60ms);
    for (const int node : {2, 3})
        cluster.deliver(node, cluster.frame(1, node, delayed));
    cluster.deliver(1, cluster.frame(2, 1, delayed));
    ASSERT_EQ(code_of(leader, machine::LeaseGrant{lease, 20s}), Code::ok);
    change_leader();
    cluster.advance(1s);
    EXPECT_TRUE(lives(leader));
}

// Each change loses the election, and the time since the last notice.
class ChangingLeaders : public Delegation {
  protected:
    Duration time_in_office_until_the_end() {
        Duration in_office{};
        for (; lives(leader) && in_office < 60s; in_office += 1s) {
            cluster.advance(1s);
            change_leader();
        }
        return in_office;
    }
};

TEST_F(ChangingLeaders, DoNotKeepALeaseThatNobodyRenews) {
    grant(20s);
    EXPECT_THAT(time_in_office_until_the_end(), ::testing::AllOf(::testing::Ge(20s), ::testing::Le(26s)));
}

TEST_F(ChangingLeaders, ExtendAnAbandonedLeaseOnlyOnce) {
    grant(20s);
    keep_alive_for(2s);
    EXPECT_THAT(time_in_office_until_the_end(), ::testing::AllOf(::testing::Ge(20s), ::testing::Le(27s)));
}

TEST_F(Delegation, APauseOfAllProcessesDoesNotCount) {
    grant(3s);
    keep_alive_for(2s);
    cluster.skip(7s);
    cluster.advance(1s);
    EXPECT_TRUE(lives(1));
}

TEST_F(Delegation, EachNodeTellsTheTimeLeft) {
    grant(9s);
    keep_alive_for(20s);
    cluster.advance(2s);
    for (const int node : {1, 2, 3}) {
        cluster.request(node, "c", {.id = 5, .body = wire::LeaseStatusRequest{lease}});
        cluster.advance(20ms);
        const auto replies = cluster.replies(node, "c");
        ASSERT_EQ(replies.size(), 1U);
        EXPECT_NEAR(std::get<wire::LeaseStatusReply>(replies[0].body).left.count(), 7000, 100);
    }
}

TEST_F(Delegation, NoClientMayCheckpointALease) {
    grant(3s);
    EXPECT_EQ(code_of(1, machine::LeaseCheckpoint{lease}), Code::permission_denied);
}

}  // namespace
}  // namespace kvbus::node::testing
