// Two members and a witness, which is node 3: its history, clean stops, readiness and leases.
#include <gmock/gmock.h>

#include "node/membership/member_plan.h"
#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class WithWitness : public ::testing::Test {
  protected:
    WithWitness() {
        cluster.elect(1);
        cluster.advance(1s);
    }
    Code write(int node, std::string_view key) {
        cluster.request(node, "writer", put(1, key, "v"));
        std::optional<End> end;
        while (!(end = end_of(cluster, node, "writer")))
            cluster.advance(10ms);
        return end->code;
    }
    void kill(int node) {
        cluster.cut(node);
        for (const int other : {1, 2, 3})
            if (other != node) cluster.node(other).peer_lost(cluster.now(), NodeId(node));
    }
    void stop(int node) {
        cluster.node(node).begin_to_stop(cluster.now());
        while (!cluster.node(node).may_stop())
            cluster.step();
        if (!cluster.disk(node).writes.empty()) (void)cluster.disk(node).finish();
        kill(node);
    }
    // The other member stays down.
    void start_only(int node) {
        cluster.heal();
        cluster.cut(3 - node);
        cluster.restart(node);
    }
    void restart_members_with(const FakeDisk& first, const FakeDisk& second) {
        cluster.disk(1) = first;
        cluster.disk(2) = second;
        for (const int node : {1, 2})
            cluster.restart(node);
    }
    void grant_lease(std::chrono::milliseconds ttl) {
        cluster.request(1, "tenant",
                        {.id = 1, .body = machine::without_session(machine::LeaseGrant{LeaseId{7}, ttl})});
        cluster.advance(10ms);
        ASSERT_EQ(cluster.node(1).machine().lease_count(), 1U);
    }
    [[nodiscard]] wire::NodeStatus status(int node) { return cluster.node(node).status(cluster.now()); }
    [[nodiscard]] std::string alarms(int node) {
        std::string text;
        for (const Alarm& alarm : status(node).alarms)
            text += alarm.type + ": " + alarm.message;
        return text;
    }
    [[nodiscard]] raft::WitnessRecord record() { return cluster.disk(3).hard_state.record.value(); }

    Cluster cluster{3, Config{.founding_id = 1}, 3};
};

TEST_F(WithWitness, MembersThatStartEmptyRaiseSplitUntilTheWitnessIsEmptiedToo) {
    ASSERT_EQ(write(1, "old"), Code::ok);
    const raft::WitnessRecord before = record();
    restart_members_with({}, {});
    cluster.advance(4s);
    for (const int node : {1, 2}) {
        EXPECT_THAT(alarms(node), HasSubstr("SPLIT: the cluster was founded twice"));
        EXPECT_THAT(alarms(node), HasSubstr("the witness n3"));
        EXPECT_EQ(cluster.node(node).core().last(), Index{}) << "the volumes can still be mounted";
    }
    EXPECT_EQ(record(), before);

    cluster.disk(3) = {};
    cluster.restart(3);
    cluster.advance(4s);
    EXPECT_EQ(write(1, "new"), Code::ok);
    EXPECT_EQ(alarms(1) + alarms(2) + alarms(3), "");
}

TEST_F(WithWitness, OneMemberThatStartsEmptyIsNoSecondHistory) {
    cluster.disk(2) = {};
    cluster.restart(2);
    cluster.advance(4s);
    EXPECT_THAT(alarms(1) + alarms(2) + alarms(3), ::testing::Not(HasSubstr("SPLIT")));
}

TEST_F(WithWitness, MembersThatWereRolledBackStopOnceTheWitnessReturns) {
    const FakeDisk first = cluster.disk(1), second = cluster.disk(2);
    for (const auto* key : {"lost", "too"})
        ASSERT_EQ(write(1, key), Code::ok);
    cluster.advance(11s);  // The floor moves on.
    const raft::WitnessRecord before = record();
    cluster.cut(3);
    restart_members_with(first, second);
    for (int i = 0; i < 5; ++i)  // The new history outgrows the floor.
        ASSERT_EQ(write(1, "new"), Code::ok);
    cluster.heal();
    cluster.advance(3s);
    for (const int node : {1, 2, 3})
        EXPECT_THAT(alarms(node), HasSubstr("SPLIT")) << node;
    EXPECT_EQ(record(), before);
    EXPECT_EQ(write(1, "later"), Code::unavailable);
}

TEST_F(WithWitness, AWitnessThatHasMissedManyElectionsIsOfTheSameHistory) {
    cluster.cut(3);
    for (std::size_t election = 0; election < 2 * wire::epochs_max; ++election) {
        const MemberChange move{.kind = MemberChangeKind::lead, .member = NodeId{2 - election % 2}};
        cluster.request(1, "operator", {.id = 1, .body = move});
        cluster.advance(5ms);
    }
    cluster.heal();
    cluster.advance(3s);
    EXPECT_EQ(alarms(1) + alarms(2) + alarms(3), "");
    const std::vector<wire::Epoch> kept = wire::epochs_of(cluster.node(3).core().membership()),
                                   all = wire::epochs_of(cluster.node(1).core().membership());
    ASSERT_EQ(kept.size(), wire::epochs_max);
    EXPECT_EQ(kept.front(), all.front());
    EXPECT_EQ(kept.back(), all.back());
}

TEST_F(WithWitness, ARecordThatStaysUnacknowledgedIsAnAlarm) {
    EXPECT_EQ(status(1).witness_lacks_record, 0U);
    cluster.disk(3).held = true;
    cluster.request(1, "operator",
                    {.id = 1, .body = MemberChange{.kind = MemberChangeKind::lead, .member = NodeId{2}}});
    cluster.advance(1s);
    EXPECT_EQ(status(2).witness_lacks_record, 1U);
    EXPECT_EQ(alarms(2), "");
    cluster.advance(1100ms);
    EXPECT_THAT(alarms(2), HasSubstr("WITNESS: the witness has not stored the record of the leader n2"));
    cluster.disk(3).held = false;
    cluster.advance(100ms);
    EXPECT_EQ(status(2).witness_lacks_record, 0U);
    EXPECT_EQ(alarms(2), "");
}

// Time entries for the lease would leave the first member behind.
TEST_F(WithWitness, AfterCleanStopsTheMemberThatStoppedFirstServes) {
    grant_lease(120s);
    for (int round = 0; round < 4; ++round) {
        const int leader = status(1).role == "leader" ? 1 : 2, first = round % 2 == 0 ? leader : 3 - leader;
        cluster.advance(1s);
        stop(first);
        cluster.advance(round < 2 ? 35s : 0s);
        stop(3 - first);
        start_only(first);
        EXPECT_EQ(write(first, "morning"), Code::ok) << round;
        cluster.heal();
        cluster.restart(3 - first);
        cluster.advance(1s);
    }
}

TEST_F(WithWitness, AfterCleanStopsAMemberThatLacksAWriteSaysWhomItWaitsFor) {
    stop(2);
    ASSERT_EQ(write(1, "last"), Code::ok);
    stop(1);
    start_only(2);
    EXPECT_NE(write(2, "lost"), Code::ok);
    EXPECT_THAT(alarms(2), HasSubstr("the cluster waits for member n1"));
}

TEST_F(WithWitness, AStoppingLeaderWaitsForAMemberThatCatchesUpButNotForEver) {
    kill(2);
    for (int i = 0; i < 200; ++i) {
        cluster.request(1, "bulk", put(1, "key", "v"));
        cluster.advance(1ms);
    }
    cluster.heal();
    cluster.disk(2).held = true;
    cluster.advance(100ms);
    cluster.node(1).begin_to_stop(cluster.now());
    cluster.advance(300ms);
    EXPECT_FALSE(cluster.node(1).may_stop());
    cluster.disk(2).held = false;
    cluster.advance(200ms);
    EXPECT_TRUE(cluster.node(1).may_stop());
    EXPECT_EQ(status(2).role, "leader");
}

TEST_F(WithWitness, AMemberIsNotReadyUntilTheWitnessHasStoredItsRelease) {
    EXPECT_EQ(status(1).is_stood_in_for + status(2).is_stood_in_for, 0U);
    kill(2);
    ASSERT_EQ(write(1, "alone"), Code::ok);
    cluster.disk(3).held = true;
    cluster.heal();
    cluster.restart(2);
    cluster.advance(500ms);
    ASSERT_EQ(version_of(cluster, 2, "alone"), 1U);
    EXPECT_EQ(status(2).is_stood_in_for, 1U);
    EXPECT_EQ(status(1).is_stood_in_for + status(3).is_stood_in_for, 0U);
    cluster.disk(3).held = false;
    cluster.advance(60ms);
    EXPECT_EQ(status(2).is_stood_in_for, 0U);
}

TEST_F(WithWitness, LeasesEndWhileTheLeaderServesAlone) {
    kill(2);
    ASSERT_EQ(write(1, "alone"), Code::ok);
    cluster.cut(3);
    grant_lease(3s);
    cluster.advance(2900ms);
    EXPECT_EQ(cluster.node(1).machine().lease_count(), 1U);
    cluster.advance(200ms);
    EXPECT_EQ(cluster.node(1).machine().lease_count(), 0U);
}

TEST_F(WithWitness, ATransferToItGoesToTheOtherMember) {
    for (const auto& [asked, successor] : {std::pair(1, 2), {1, 1}}) {
        cluster.request(asked, "operator",
                        {.id = 1, .body = MemberChange{.kind = MemberChangeKind::lead, .member = NodeId{3}}});
        cluster.advance(300ms);
        EXPECT_TRUE(
            std::holds_alternative<wire::MembersReply>(cluster.replies(asked, "operator").at(0).body));
        EXPECT_EQ(status(successor).role, "leader");
    }
}

TEST_F(WithWitness, ItsMachineIsReportedByTheMembersAndRaisesNoAlarm) {
    cluster.config().certificate = [] { return wire::CertificateStatus{"peer.crt", 1234, 1}; };
    cluster.disk(3).free_bytes = 1 << 20;
    cluster.restart(3);
    cluster.advance(2s);
    EXPECT_EQ(alarms(3), "");
    const wire::NodeStatus seen = status(2);
    EXPECT_EQ(seen.witness_version, seen.version);
    EXPECT_EQ(seen.witness_report.disk_free_bytes, 1U << 20);
    EXPECT_EQ(seen.witness_report.disk_free_min_bytes, Config{}.disk_free_bytes_min);
    EXPECT_EQ(seen.witness_report.certificate.file, "peer.crt");
    EXPECT_EQ(seen.witness_report.certificate.expiry_s, 1234U);
    EXPECT_EQ(seen.witness_report.certificate.expires_soon, 1U);
}

TEST_F(WithWitness, OnlyTheWitnessThatVotesIsReported) {
    const auto change = [&](const MemberChange& asked) {
        cluster.request(1, "operator", {.id = 1, .body = asked});
        cluster.advance(100ms);
        ASSERT_TRUE(std::holds_alternative<wire::MembersReply>(cluster.replies(1, "operator").at(0).body));
    };
    cluster.cut(4);
    change({.kind = MemberChangeKind::add_witness,
            .member = NodeId{4},
            .name = "n4",
            .peer_url = "tcp://n4:4371",
            .stays_learner = true});
    cluster.deliver(1,
                    cluster.frame(4, 1, wire::Greeting{.name = "n4", .version = "99", .is_witness = true}));
    EXPECT_EQ(status(1).witness_version, status(1).version);
    change({.kind = MemberChangeKind::remove, .member = NodeId{3}});
    EXPECT_EQ(status(1).witness_version, "");
}

TEST_F(WithWitness, AFollowerIsNotTakenForSilentBehindALargeWriteThatItForwards) {
    cluster.cut(2);
    cluster.request(2, "writer", put(1, "key", std::string(300'000, 'v')));
    cluster.step();
    const std::vector<std::string> forwards = cluster.sent<wire::Forward>(2);
    ASSERT_EQ(forwards.size(), 2U);
    cluster.deliver(1, forwards.front());  // The write itself is still on the link.
    cluster.advance(400ms);
    EXPECT_EQ(status(1).witness_stands_in, 0U);
    cluster.advance(150ms);
    EXPECT_EQ(status(1).witness_stands_in, 1U);
}

TEST_F(WithWitness, AFollowerThatIsAskedForATransferToItTakesOver) {
    cluster.request(2, "drain", {.id = 1, .body = MemberChange{MemberChangeKind::lead, NodeId{3}}});
    cluster.advance(1s);
    EXPECT_EQ(error_in(cluster.replies(2, "drain")).code, Code::ok);
    EXPECT_EQ(status(2).role, "leader");
}

TEST(NewWitness, WaitsForItsLevel) {
    Cluster cluster(2,
                    Config{.founding_id = 1, .held_level = machine::Level{machine::level_witness.value - 1}});
    cluster.elect(1);
    cluster.advance(2s);
    const MemberChange change{MemberChangeKind::add_witness, NodeId{3}, {}, "n3", "tcp://n3:4371"};
    for (const int node : {1, 2}) {
        cluster.request(node, "admin", {.id = 1, .body = change});
        cluster.advance(10ms);
        EXPECT_THAT(error_in(cluster.replies(node, "admin")).message,
                    HasSubstr("a witness needs cluster level"));
    }
}

}  // namespace
}  // namespace kvbus::node::testing
