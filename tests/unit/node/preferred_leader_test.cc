#include <gtest/gtest.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::seconds;

class Preference : public ::testing::Test {
  protected:
    Preference() {
        cluster.elect(1);
        cluster.advance(seconds{1});
    }
    void start_with_priority(int node, std::uint64_t priority) {
        cluster.config().leader_priority = priority;
        cluster.restart(node);
    }
    [[nodiscard]] raft::Role role() { return cluster.node(2).core().role(); }

    Cluster cluster{3, Config{.preference_wait = seconds{3}}};
};

TEST_F(Preference, TheHighestPriorityLeadsAfterItsWait) {
    start_with_priority(2, 1);
    start_with_priority(3, 2);
    cluster.advance(seconds{2});
    const raft::Role before = role();
    EXPECT_EQ(before.leader, NodeId{1});
    cluster.advance(seconds{4});
    EXPECT_EQ(role().leader, NodeId{3});
    EXPECT_EQ(role().term, before.term + 1);
}

TEST_F(Preference, EachRestartBeginsTheWaitAnew) {
    const raft::Role before = role();
    for (int restarts = 0; restarts < 4; ++restarts) {
        start_with_priority(3, 1);
        cluster.advance(seconds{2});
    }
    EXPECT_EQ(role(), before);
}

TEST_F(Preference, AMemberThatLacksEntriesDoesNotLead) {
    start_with_priority(3, 1);
    cluster.disk(3).held = true;
    cluster.request(1, "client", put(1, "a", "b"));
    const raft::Role before = role();
    cluster.advance(seconds{6});
    EXPECT_EQ(role(), before);
}

TEST_F(Preference, AMemberWithAnAlarmDoesNotLead) {
    cluster.request(1, "client", put(1, "a", "b"));
    cluster.config().memory_limit_bytes = 1;
    start_with_priority(3, 1);
    cluster.advance(seconds{6});
    ASSERT_EQ(cluster.node(3).health(), Health::memory);
    EXPECT_EQ(role().leader, NodeId{1});
    cluster.config().memory_limit_bytes = 0;
    cluster.restart(3);
    cluster.advance(seconds{6});
    EXPECT_EQ(role().leader, NodeId{3});
}

TEST_F(Preference, AMemberThatWouldCutAnotherOffDoesNotLead) {
    start_with_priority(3, 1);
    for (const auto& [from, to] : {std::pair(2, 3), {3, 2}}) {
        cluster.heal();
        cluster.cut_link(from, to);
        cluster.advance(seconds{6});
        EXPECT_EQ(role().leader, NodeId{1});
    }
    cluster.cut(2);  // Now nobody reaches it.
    cluster.advance(seconds{6});
    EXPECT_EQ(cluster.node(1).core().role().leader, NodeId{3});
}

TEST_F(Preference, AShortLeadershipDoublesTheWait) {
    start_with_priority(3, 1);
    cluster.advance(seconds{5});
    ASSERT_EQ(role().leader, NodeId{3});
    cluster.cut(3);
    cluster.advance(seconds{3});
    cluster.heal();
    cluster.advance(seconds{5});
    EXPECT_NE(role().leader, NodeId{3});
    cluster.advance(seconds{3});
    EXPECT_EQ(role().leader, NodeId{3});
}

TEST_F(Preference, OnlyALeadershipOfFortyWaitsEndsTheDoubling) {
    cluster.config().preference_wait = seconds{1};
    for (const int node : {1, 2})
        cluster.restart(node);
    start_with_priority(3, 1);
    const auto time_to_return_after_leading_for = [&](Duration leadership) {
        cluster.advance(leadership);
        cluster.cut(3);
        cluster.advance(seconds{3});
        cluster.heal();
        seconds waited{};
        for (; role().leader != NodeId{3} && waited < seconds{20}; ++waited)
            cluster.advance(seconds{1});
        return waited.count();
    };
    cluster.advance(seconds{4});
    ASSERT_EQ(role().leader, NodeId{3});
    EXPECT_GT(time_to_return_after_leading_for(seconds{1}), 2);
    EXPECT_GT(time_to_return_after_leading_for(seconds{30}), 4);
    EXPECT_LE(time_to_return_after_leading_for(seconds{40}), 3);
}

TEST_F(Preference, ALeaderThatWasChosenStays) {
    start_with_priority(3, 1);
    cluster.advance(seconds{1});
    const MemberChange move{.kind = MemberChangeKind::lead, .member = NodeId{2}};
    cluster.request(3, "operator", {.id = 1, .timeout_ms = 2000, .body = move});
    cluster.advance(seconds{8});
    EXPECT_TRUE(std::holds_alternative<wire::MembersReply>(cluster.replies(3, "operator").at(0).body));
    EXPECT_EQ(role().leader, NodeId{2});
}

TEST(PreferenceBesideWitness, WaitsForTheEndOfAStandIn) {
    Cluster cluster{5, Config{.preference_wait = seconds{3}}, 5};
    cluster.elect(1);
    cluster.config().leader_priority = 1;
    cluster.restart(2);
    cluster.advance(seconds{1});
    cluster.cut(3);
    cluster.cut(4);
    cluster.advance(seconds{6});
    ASSERT_FALSE(cluster.node(1).core().holders().empty());
    EXPECT_EQ(cluster.node(2).core().role().leader, NodeId{1});
    cluster.heal();
    cluster.advance(seconds{6});
    EXPECT_EQ(cluster.node(1).core().role().leader, NodeId{2});
}

TEST(LeadershipTransfer, TwoRequestsAtOnceCauseAtMostTwoElections) {
    for (int choice = 0; choice < 27; ++choice) {
        const int first = 1 + choice % 3, second = 1 + choice / 3 % 3, other_target = 1 + choice / 9;
        Cluster cluster{3};
        cluster.elect(1);
        const Term before = cluster.node(1).core().role().term;
        const auto transfer_to = [](int node) {
            return MemberChange{.kind = MemberChangeKind::lead, .member = NodeId(node)};
        };
        cluster.request(first, "a", {.id = 1, .body = transfer_to(2)});
        cluster.request(second, "b", {.id = 1, .body = transfer_to(other_target)});
        cluster.advance(std::chrono::seconds{3});
        EXPECT_LE(cluster.node(1).core().role().term.value, before.value + 2) << choice;
        EXPECT_TRUE(std::holds_alternative<wire::MembersReply>(cluster.replies(first, "a").at(0).body))
            << choice;
        EXPECT_TRUE(std::holds_alternative<wire::MembersReply>(cluster.replies(second, "b").at(0).body))
            << choice;
    }
}

}  // namespace
}  // namespace kvbus::node::testing
