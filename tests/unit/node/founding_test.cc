// Members that start with an empty directory or an old copy, beside members that have kept their data.
#include <gmock/gmock.h>

#include "node/membership/member_plan.h"
#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;

class Founding : public ::testing::Test {
  protected:
    Code write(int node, std::string_view key) {
        cluster.request(node, "writer", put(1, key, "v"));
        cluster.advance(seconds{6});
        return end_of(cluster, node, "writer").value().code;
    }
    void restart_with(int node, const FakeDisk& disk) {
        cluster.disk(node) = disk;
        cluster.restart(node);
    }
    void found_again_without_node_1(const FakeDisk& second = {}, const FakeDisk& third = {}) {
        cluster.cut(1);
        cluster.restart(1);
        restart_with(2, second);
        restart_with(3, third);
        ASSERT_EQ(write(2, "new"), Code::ok);
        cluster.heal();
        cluster.advance(seconds{3});
    }
    void expect_two_histories() {
        for (const int node : {1, 2, 3}) {
            EXPECT_EQ(cluster.node(node).health(), Health::split) << node;
            EXPECT_EQ(write(node, "later"), Code::unavailable);
            EXPECT_EQ(version_of(cluster, node, "old"), node == 1 ? 1U : 0U);
            EXPECT_EQ(version_of(cluster, node, "new"), node == 1 ? 0U : 1U);
            EXPECT_FALSE(cluster.disk(node).corrupt);
            EXPECT_THAT(cluster.node(node).alarms(cluster.now()).at(0).message,
                        HasSubstr("Delete no data directory"));
        }
    }
    void restart_all_as_release(bool knows_foundings) {
        cluster.config().founding_id = knows_foundings ? 1 : 0;
        for (const int node : {1, 2, 3})
            cluster.restart(node);
    }
    void change_leader(int one, int other, std::size_t times) {
        cluster.advance(seconds{3});
        for (std::size_t done = 0; done < times; ++done) {
            if (cluster.node(one).core().role().kind == raft::RoleKind::leader) std::swap(one, other);
            const MemberChange move{.kind = MemberChangeKind::lead, .member = NodeId(one)};
            cluster.request(other, "operator", {.id = 1, .timeout_ms = 800, .body = move});
            cluster.advance(std::chrono::milliseconds{2});
            ASSERT_EQ(cluster.node(one).core().role().kind, raft::RoleKind::leader);
        }
    }
    std::size_t epochs_at(int node) { return wire::epochs_of(cluster.node(node).core().membership()).size(); }
    wire::Epoch founding_at(int node) {
        return wire::founding_of(cluster.node(node).core().applied_membership());
    }

    Cluster cluster{3, Config{.founding_id = 1}};
};

TEST_F(Founding, TwoOfThemStayApartUntilTheDisksAreBack) {
    ASSERT_EQ(write(1, "old"), Code::ok);
    ASSERT_EQ(write(1, "stores the commit index"), Code::ok);
    const FakeDisk second = cluster.disk(2), third = cluster.disk(3);
    found_again_without_node_1();
    expect_two_histories();

    restart_with(2, second);
    restart_with(3, third);
    cluster.advance(seconds{3});
    EXPECT_EQ(write(1, "old"), Code::ok);
    EXPECT_EQ(version_of(cluster, 3, "old"), 2U);
}

TEST_F(Founding, AMajorityOfOldCopiesStaysApartFromTheNewestMember) {
    for (const bool has_restarted_since_the_copy : {false, true}) {
        for (const int node : {1, 2, 3})
            restart_with(node, {});
        ASSERT_EQ(write(1, "shared"), Code::ok);
        const FakeDisk second = cluster.disk(2), third = cluster.disk(3);
        if (has_restarted_since_the_copy) restart_all_as_release(true);
        for (const auto* key : {"old", "more", "stores the commit index"})
            ASSERT_EQ(write(1, key), Code::ok);
        found_again_without_node_1(second, third);
        expect_two_histories();
    }
}

TEST_F(Founding, AMemberThatMissedMoreEpochsThanALogRemembersCatchesUp) {
    ASSERT_EQ(write(1, "shared"), Code::ok);
    cluster.cut(3);
    change_leader(1, 2, wire::epochs_max_later + 4);
    EXPECT_EQ(epochs_at(1), wire::epochs_max_later);
    cluster.heal();
    EXPECT_EQ(write(3, "later"), Code::ok);
    EXPECT_EQ(version_of(cluster, 3, "later"), 1U);
}

TEST_F(Founding, ManyElectionsDoNotHideASecondHistory) {
    for (const machine::Level level : {machine::level_database_export, machine::level_newest}) {
        cluster.config().reads = level;
        for (const int node : {1, 2, 3})
            restart_with(node, {});
        ASSERT_EQ(write(1, "shared"), Code::ok);
        const FakeDisk second = cluster.disk(2), third = cluster.disk(3);
        for (const auto* key : {"old", "more"})
            ASSERT_EQ(write(1, key), Code::ok);
        cluster.cut(1);
        restart_with(2, second);
        restart_with(3, third);
        ASSERT_EQ(write(2, "new"), Code::ok);
        change_leader(2, 3, 100);
        cluster.heal();
        cluster.advance(seconds{3});
        expect_two_histories();
    }
}

TEST_F(Founding, AnAcknowledgementOfAnotherEpochDoesNotCount) {
    cluster.elect(1);
    ASSERT_EQ(write(1, "old"), Code::ok);
    Node& leader = cluster.node(1);
    const wire::Epoch foreign{founding_at(1).id + 2, founding_at(1).index};
    const auto is_dropped = [&](Index match) {
        const std::uint64_t before = leader.status(cluster.now()).bad_peer_frames;
        const wire::PeerHeader header{.cluster = leader.log_position().cluster,
                                      .from = NodeId{2},
                                      .to = NodeId{1},
                                      .log = wire::LogIdentity{.founding = foreign, .newest = foreign}};
        const raft::Message reply{leader.core().role().term,
                                  raft::AppendReply{.accepted = true, .match = match}};
        leader.peer_frame(cluster.now(), wire::encode_peer_frame(header, reply));
        return leader.status(cluster.now()).bad_peer_frames > before;
    };
    EXPECT_FALSE(is_dropped(foreign.index - 1));
    EXPECT_TRUE(is_dropped(foreign.index));
}

TEST_F(Founding, AnUncommittedEpochDoesNotHideAForeignOne) {
    cluster.elect(1);
    ASSERT_EQ(write(1, "old"), Code::ok);
    Node& node = cluster.node(1);
    const Index commit = node.core().commit();
    const wire::LogIdentity log{.founding = founding_at(1),
                                .commit = commit,
                                .newest = {4, commit + 1},
                                .commit_term = node.core().role().term,
                                .newest_committed = {2, commit}};
    const wire::PeerHeader header{
        .cluster = cluster.cluster(), .from = NodeId{2}, .to = NodeId{1}, .log = log};
    node.peer_frame(cluster.now(),
                    wire::encode_peer_frame(header, raft::Message{log.commit_term, raft::AppendReply{}}));
    node.turn(cluster.now());
    EXPECT_EQ(node.health(), Health::split);
}

// The other side has committed one write of its own and then a no-op, and has lost its quorum before its
// epoch.
TEST_F(Founding, ANoOpDoesNotHideAForeignWrite) {
    cluster.elect(1);
    ASSERT_EQ(write(1, "shared"), Code::ok);
    const Index shared = cluster.node(1).core().commit();
    change_leader(1, 2, 1);
    ASSERT_EQ(write(1, "own"), Code::ok);
    Node& node = cluster.node(1);
    const wire::LogIdentity log{.founding = founding_at(1),
                                .commit = shared + 2,
                                .newest = {4, shared + 3},
                                .commit_term = node.core().role().term + 1,
                                .newest_committed = founding_at(1)};
    const wire::PeerHeader header{
        .cluster = cluster.cluster(), .from = NodeId{3}, .to = NodeId{1}, .log = log};
    node.peer_frame(cluster.now(), wire::encode_peer_frame(header, wire::Greeting{.name = "n3"}));
    node.turn(cluster.now());
    EXPECT_EQ(node.health(), Health::split);
}

// Both sides have elected a leader in the same term, whose no-op has the same index.
TEST_F(Founding, TheSameNoOpDoesNotHideAForeignWrite) {
    cluster.elect(1);
    ASSERT_EQ(write(1, "shared"), Code::ok);
    Node& node = cluster.node(1);
    const raft::EntryId shared{node.core().role().term, node.core().commit()};
    change_leader(1, 2, 1);
    ASSERT_EQ(write(1, "own"), Code::ok);
    const auto names_shared = [&](const std::string& frame) {
        return wire::decode_peer_frame(frame)->header.log->before_no_ops == shared;
    };
    EXPECT_TRUE(std::ranges::any_of(cluster.sent<raft::Message>(3), names_shared));

    const wire::LogIdentity log{.founding = founding_at(1),
                                .commit = shared.index + 2,
                                .newest = founding_at(1),
                                .commit_term = node.core().role().term,
                                .before_no_ops = {shared.term, shared.index + 1}};
    const wire::PeerHeader header{
        .cluster = cluster.cluster(), .from = NodeId{3}, .to = NodeId{1}, .log = log};
    node.peer_frame(cluster.now(), wire::encode_peer_frame(header, wire::Greeting{.name = "n3"}));
    node.turn(cluster.now());
    EXPECT_EQ(node.health(), Health::split);
}

TEST_F(Founding, EachLeaderBeginsOneEpoch) {
    cluster.elect(1);
    for (const int node : {2, 3}) {
        cluster.restart(node);
        cluster.advance(seconds{1});
    }
    const std::size_t before = epochs_at(2);
    cluster.cut(1);
    cluster.advance(seconds{2});
    EXPECT_EQ(write(2, "later"), Code::ok);
    EXPECT_EQ(epochs_at(2), before + 1);
}

// Node 3 has never restarted. Node 1 misses several elections, so its log ends before the newest epoch.
TEST_F(Founding, AnOldCopyBesideALaggingMemberStaysApartFromTheWholeCopy) {
    cluster.elect(1);
    ASSERT_EQ(write(1, "shared"), Code::ok);
    const FakeDisk copy = cluster.disk(2);
    cluster.cut(3);
    ASSERT_EQ(write(1, "old"), Code::ok);
    cluster.heal();
    cluster.cut(1);
    restart_with(2, copy);
    ASSERT_EQ(write(2, "new"), Code::ok);
    for (const int node : {2, 3}) {
        cluster.restart(node);
        ASSERT_EQ(write(2, "more"), Code::ok);
    }
    cluster.heal();
    cluster.advance(seconds{3});
    expect_two_histories();
}

TEST_F(Founding, OneSideServesOnceTheOtherHasStopped) {
    ASSERT_EQ(write(1, "old"), Code::ok);
    found_again_without_node_1();
    cluster.cut(1);
    for (const int node : {2, 3})
        cluster.node(node).peer_lost(cluster.now(), NodeId{1});
    cluster.settle();
    EXPECT_EQ(write(3, "new"), Code::ok);
}

// Node 2 ran with an empty disk, and has its own disk back. Node 3 no longer hears node 2, like a member that
// is being removed.
TEST_F(Founding, AProofAgainstAnEndedProcessDoesNotStopItsSuccessor) {
    cluster.elect(1);
    ASSERT_EQ(write(1, "old"), Code::ok);
    cluster.cut(3);
    const wire::Epoch foreign{founding_at(1).id + 2, founding_at(1).index};
    const wire::PeerHeader header{
        .cluster = cluster.cluster(),
        .from = NodeId{2},
        .to = NodeId{3},
        .log = wire::LogIdentity{.founding = foreign, .commit = foreign.index, .newest = foreign}};
    const auto health_after_next_greeting = [&] {
        cluster.advance(seconds{2});
        std::string newest;
        for (const std::string& frame : cluster.sent<wire::Greeting>(3))
            if (wire::decode_peer_frame(frame)->header.to == NodeId{2}) newest = frame;
        cluster.deliver(2, newest);
        cluster.settle();
        return cluster.node(2).health();
    };
    for (const bool is_crash_detected : {true, false}) {
        cluster.deliver(3, wire::encode_peer_frame(header, raft::Message{Term{1}, raft::AppendReply{}}));
        ASSERT_EQ(health_after_next_greeting(), Health::split);
        if (is_crash_detected) {
            cluster.node(3).peer_lost(cluster.now(), NodeId{2});
        } else {
            cluster.advance(seconds{30});
        }
        EXPECT_NE(health_after_next_greeting(), Health::split) << is_crash_detected;
        EXPECT_EQ(write(2, "later"), Code::ok);
    }
}

TEST_F(Founding, AnUpgradedClusterGetsOneAndKeepsItThroughARollback) {
    restart_all_as_release(false);
    ASSERT_EQ(write(1, "old"), Code::ok);
    EXPECT_EQ(founding_at(1).id, 0U);
    restart_all_as_release(true);
    cluster.advance(seconds{3});
    const wire::Epoch first = founding_at(1);
    EXPECT_NE(first.id, 0U);
    for (const bool knows_foundings : {false, true}) {
        restart_all_as_release(knows_foundings);
        ASSERT_EQ(write(1, "more"), Code::ok);
        EXPECT_EQ(founding_at(2), first);
    }
    found_again_without_node_1();
    expect_two_histories();
}

TEST_F(Founding, DataOfAnOlderReleaseIsProtectedFromItsFirstStart) {
    restart_all_as_release(false);
    ASSERT_EQ(write(1, "old"), Code::ok);
    ASSERT_EQ(write(1, "more"), Code::ok);
    cluster.config().founding_id = 1;
    found_again_without_node_1();
    expect_two_histories();
}

TEST_F(Founding, EmptyMembersThatHearOneWithDataDoNotFoundAgain) {
    cluster.elect(1);
    ASSERT_EQ(write(1, "old"), Code::ok);
    for (const int node : {2, 3})
        restart_with(node, {});
    cluster.advance(seconds{5});
    EXPECT_EQ(write(2, "old"), Code::ok);
    EXPECT_EQ(version_of(cluster, 3, "old"), 2U);
}

TEST_F(Founding, AnOldCopyAndAMemberThatLagsElectNobody) {
    cluster.elect(1);
    ASSERT_EQ(write(1, "old"), Code::ok);
    const FakeDisk copy = cluster.disk(2);
    cluster.cut(3);
    ASSERT_EQ(write(1, "acknowledged"), Code::ok);
    restart_with(2, copy);
    cluster.advance(std::chrono::milliseconds{100});
    cluster.heal();
    cluster.cut(1);
    EXPECT_EQ(write(3, "later"), Code::unavailable);

    cluster.heal();
    EXPECT_EQ(write(3, "later"), Code::ok);
    EXPECT_EQ(version_of(cluster, 2, "acknowledged"), 1U);
}

TEST(FoundingRecord, OutlastsAnyNumberOfRemovedMembers) {
    const wire::Epoch founding{4711, Index{2}};
    raft::Membership membership = with_epoch(wire::founding_membership({{{NodeId{1}, "n1", "tcp://n1:1"}}}),
                                             founding, wire::epochs_max);
    const StandingOf all_well = [](NodeId) { return Standing{true, true, false}; };
    for (NodeId id{2}; id.value < 200; ++id.value)
        for (const auto kind : {MemberChangeKind::add, MemberChangeKind::remove})
            membership = plan(membership,
                              {.kind = kind, .member = id, .name = "n2", .peer_url = "tcp://n2:1"}, all_well)
                             ->value();
    EXPECT_EQ(wire::founding_of(membership), founding);
}

}  // namespace
}  // namespace kvbus::node::testing
