// Tests full disks at some or all members: who leads, which writes pass, and which errors clients get.
#include <string>
#include <variant>

#include <gmock/gmock.h>

#include "node/health/full_disk.h"
#include "node/writes/duplicate_filter.h"
#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::uint64_t mebibyte = 1 << 20;  // the floor is 64 of them

class FullDisks : public ::testing::Test {
  protected:
    FullDisks() { cluster.elect(1); }

    void leave_free(std::initializer_list<int> nodes, std::uint64_t mebibytes) {
        for (const int node : nodes)
            cluster.disk(node).free_bytes = mebibytes * mebibyte;
    }
    // The leader's last, so that it knows of the others.
    void leave_free_everywhere(std::uint64_t mebibytes) {
        leave_free({2, 3}, mebibytes);
        cluster.advance(milliseconds{100});
        leave_free({1}, mebibytes);
        cluster.advance(milliseconds{100});
    }
    [[nodiscard]] int leader() {
        for (const int node : {1, 2, 3})
            if (cluster.node(node).core().role().kind == raft::RoleKind::leader) return node;
        return 0;
    }
    // The request must be answered within a few heartbeats.
    Error end_of_request(int node, wire::Request request) {
        request.id = ++id_;
        const std::string client = "c" + std::to_string(id_);
        cluster.request(node, client, request);
        cluster.advance(milliseconds{150});
        return error_in(cluster.replies(node, client));
    }
    Error write(int node, std::string_view key = "k") { return end_of_request(node, put(1, key, "v")); }
    Error remove(int node, std::string_view key = "k") {
        return end_of_request(node, {.body = machine::without_session(machine::Delete{.key = key})});
    }
    [[nodiscard]] std::uint64_t elections() {
        std::uint64_t all = 0;
        for (const int node : {1, 2, 3})
            all += cluster.node(node).status(cluster.now()).elections;
        return all;
    }
    [[nodiscard]] std::uint64_t last(int node) { return cluster.node(node).status(cluster.now()).last; }

    Cluster cluster{3};

  private:
    std::uint64_t id_ = 0;
};

// --- who leads ---------------------------------------------------------------------------------------------

TEST_F(FullDisks, OfTheLeaderAnotherOneLeads) {
    ASSERT_EQ(write(1).code, Code::ok);
    leave_free({1}, 32);
    cluster.advance(milliseconds{300});
    EXPECT_NE(leader(), 1);
    for (const int node : {1, 2, 3})
        EXPECT_EQ(write(node).code, Code::ok) << node;
    cluster.advance(seconds{5});
    EXPECT_EQ(elections(), 2U);
}

TEST_F(FullDisks, OfTheLeaderAWriteThatMeetsItIsSentToTheNextOne) {
    cluster.advance(milliseconds{100});
    leave_free({1}, 32);
    const Error end = write(1);
    EXPECT_EQ(end.code, Code::unavailable) << end.message;
    EXPECT_THAT(end.message, HasSubstr("hands over"));
}

TEST_F(FullDisks, OfAllLeaveTheLeaderWhereItIs) {
    leave_free_everywhere(32);
    cluster.advance(seconds{5});
    EXPECT_EQ(leader(), 1);
    EXPECT_EQ(elections(), 1U);
    EXPECT_EQ(write(1).code, Code::no_space);
}

TEST_F(FullDisks, AroundTheFloorMoveTheLeaderOnce) {
    for (int i = 0; i < 100; ++i) {
        leave_free({1}, 63 + static_cast<std::uint64_t>(i) % 4);
        leave_free({2, 3}, 66 - static_cast<std::uint64_t>(i) % 2);
        cluster.advance(milliseconds{60});
    }
    EXPECT_EQ(elections(), 2U);
    EXPECT_EQ(write(1).code, Code::ok);
}

TEST_F(FullDisks, OfWhoIsElectedSendTheLeadershipOn) {
    leave_free({2, 3}, 32);
    cluster.cut(1);
    cluster.advance(seconds{3});
    const int elected = leader();
    ASSERT_TRUE(elected == 2 || elected == 3);
    const int other = 5 - elected;
    leave_free({other}, 1024);
    cluster.advance(milliseconds{500});
    EXPECT_EQ(leader(), other);
    cluster.heal();
    EXPECT_EQ(write(2).code, Code::ok);
}

TEST(SuccessionTest, NamesWhoHasRoomAndIsNear) {
    const raft::Membership membership{.voters = {NodeId{1}, NodeId{2}, NodeId{3}}, .learners = {NodeId{4}}};
    raft::Status status{.last = Index{1000}};
    const auto follower = [](std::uint64_t id, std::uint64_t match, raft::Room room) {
        return raft::FollowerStatus{
            .id = NodeId{id}, .match = Index{match}, .heard_lately = true, .room = room};
    };
    const auto next = [&] {
        return Succession(milliseconds{500}).next(Instant{} + seconds{1}, status, membership);
    };
    status.followers = {follower(2, 1000, raft::Room::scarce), follower(3, 999, raft::Room::enough),
                        follower(4, 1000, raft::Room::enough)};
    EXPECT_EQ(next(), NodeId{3}) << "4 has no vote";
    status.followers[1].match = Index{500};
    EXPECT_FALSE(next()) << "all writes would wait for it";
    status.followers[1] = follower(3, 1000, raft::Room::unknown);
    EXPECT_FALSE(next()) << "an older release would not hand over again";
    status.followers[1] = follower(3, 1000, raft::Room::enough);
    status.followers[1].heard_lately = false;
    EXPECT_FALSE(next());
}

TEST(SuccessionTest, LetsWritesThroughBetweenAttemptsThatFail) {
    const raft::Membership membership{.voters = {NodeId{1}, NodeId{2}}};
    const raft::Status status{
        .followers = {{.id = NodeId{2}, .heard_lately = true, .room = raft::Room::enough}}};
    Succession succession(milliseconds{500});
    const Instant begin = Instant{} + seconds{1};
    EXPECT_TRUE(succession.next(begin, status, membership));
    EXPECT_TRUE(succession.is_in_progress(begin + milliseconds{499}));
    EXPECT_FALSE(succession.is_in_progress(begin + milliseconds{500}));
    EXPECT_FALSE(succession.next(begin + milliseconds{1999}, status, membership));
    EXPECT_TRUE(succession.next(begin + milliseconds{2000}, status, membership));
}

// --- what is taken -----------------------------------------------------------------------------------------

TEST_F(FullDisks, OfAFollowerTakeUpNothingUntilThereIsRoom) {
    ASSERT_EQ(write(1, "before").code, Code::ok);
    leave_free({3}, 0);
    cluster.advance(milliseconds{100});
    const auto reached = last(3);
    for (int i = 0; i < 20; ++i)
        ASSERT_EQ(write(3, "k" + std::to_string(i)).code, Code::ok) << "through itself, too";
    EXPECT_EQ(last(3), reached);
    cluster.advance(seconds{5});
    EXPECT_EQ(leader(), 1);
    EXPECT_EQ(elections(), 1U);
    leave_free({3}, 1024);
    cluster.advance(milliseconds{200});
    EXPECT_EQ(last(3), last(1));
    EXPECT_EQ(version_of(cluster, 3, "k19"), 1U);
}

TEST_F(FullDisks, OfAFollowerSendWhoWantsNewsElsewhere) {
    ASSERT_EQ(write(1).code, Code::ok);
    leave_free({3}, 0);
    cluster.advance(milliseconds{100});
    EXPECT_EQ(end_of_request(3, get(1, "k")).code, Code::ok) << "it has that";
    ASSERT_EQ(write(1).code, Code::ok);
    const Error late = end_of_request(3, get(1, "k"));
    EXPECT_EQ(late.code, Code::unavailable) << late.message;
    EXPECT_THAT(late.message, AllOf(HasSubstr("n3"), HasSubstr("ask another")));
    EXPECT_EQ(end_of_request(3, get(1, "k", true)).code, Code::ok) << "a serializable read may be behind";
    const Error watch = end_of_request(3, {.body = wire::WatchRequest{.key = "k", .from = Revision{3}}});
    EXPECT_EQ(watch.code, Code::unavailable) << watch.message;
}

TEST_F(FullDisks, OfMostNodesAreNotFilledFurther) {
    ASSERT_EQ(write(1).code, Code::ok);
    leave_free({2, 3}, 32);
    cluster.advance(milliseconds{100});
    const Error end = write(1);
    EXPECT_EQ(end.code, Code::no_space);
    EXPECT_THAT(end.message, AllOf(HasSubstr("n2, n3"), Not(HasSubstr("n1"))));
    EXPECT_EQ(remove(1).code, Code::ok);
    leave_free({2}, 1024);
    cluster.advance(milliseconds{100});
    EXPECT_EQ(write(1).code, Code::ok);
}

TEST_F(FullDisks, ThatHaveNoRoomForEntriesGetNoneWhateverEnds) {
    for (std::uint64_t i = 1; i <= 20; ++i) {
        const wire::Request grant{.body =
                                      machine::without_session(machine::LeaseGrant{LeaseId{i}, seconds{i}})};
        ASSERT_EQ(end_of_request(1, grant).code, Code::ok);
    }
    leave_free_everywhere(7);
    const std::uint64_t before = last(1);
    cluster.advance(seconds{30});
    EXPECT_EQ(last(1), before);
    leave_free_everywhere(1024);
    cluster.advance(seconds{21});
    EXPECT_GT(last(1), before);
    EXPECT_EQ(cluster.node(1).status(cluster.now()).leases, 0U) << "a new leader may have begun them anew";
}

// Writes that are still queued when the last disk fills up are refused.
TEST(FullDisksUnderLoad, EndWhatTheLeaderDidNotPropose) {
    Config config;
    config.raft.uncommitted_bytes_max = 1;
    Cluster cluster(3, config);
    cluster.elect(1);
    for (const int node : {2, 3})
        cluster.disk(node).held = true;
    cluster.request(1, "proposed", put(1, "a", "v"));
    cluster.advance(milliseconds{10});
    cluster.request(1, "waits", put(1, "b", "v"));
    cluster.advance(milliseconds{10});
    ASSERT_FALSE(end_of(cluster, 1, "waits"));
    for (const int node : {3, 2, 1}) {  // the leader knows of the others
        cluster.disk(node).free_bytes = 0;
        cluster.advance(milliseconds{60});
    }
    const auto end = end_of(cluster, 1, "waits");
    ASSERT_TRUE(end);
    EXPECT_EQ(end->code, Code::no_space);
    EXPECT_FALSE(end_of(cluster, 1, "proposed")) << "it is in a log";
    for (const int node : {2, 3})
        cluster.disk(node).held = false;
    cluster.advance(milliseconds{100});
    EXPECT_EQ(end_of(cluster, 1, "proposed")->code, Code::ok);
    EXPECT_EQ(version_of(cluster, 1, "b"), 0U);
}

TEST(FullDisksUnderLoad, LeaveNoBytesOfRefusedTransactionsInFlight) {
    Cluster cluster(3, Config{.in_flight_bytes_max = 4096});
    cluster.elect(1);
    cluster.disk(3).free_bytes = 0;
    cluster.advance(milliseconds{100});
    cluster.request(1, "writer", put(1, "k", "v"));
    cluster.settle();
    const std::string key(1000, 'k');
    const machine::Txn only_reads{.success = {machine::Operation{machine::RangeQuery{.key = key}}}};
    for (std::uint64_t id = 1; id <= 10; ++id) {
        cluster.request(3, "reader", {.id = id, .body = machine::without_session(only_reads)});
        cluster.settle();
        ASSERT_EQ(std::get<Error>(cluster.replies(3, "reader").at(0).body).code, Code::unavailable) << id;
    }
}

TEST(NoFloor, MeansThatNothingIsRefused) {
    Config config;
    config.disk_free_bytes_min = 0;
    Cluster cluster(3, config);
    cluster.elect(1);
    for (const int node : {1, 2, 3})
        cluster.disk(node).free_bytes = 0;
    cluster.request(1, "c", put(1, "k", "v"));
    cluster.advance(milliseconds{100});
    EXPECT_EQ(end_of(cluster, 1, "c")->code, Code::ok);
    EXPECT_EQ(version_of(cluster, 3, "k"), 1U);
}

// --- errors for clients ---
// ---------------------------------------------------------------------------------

TEST_F(FullDisks, ARefusalReachesWhoeverAskedAnotherNodeAtOnce) {
    leave_free_everywhere(32);
    const Error end = write(2);
    EXPECT_EQ(end.code, Code::no_space) << end.message;
    EXPECT_THAT(end.message, HasSubstr("member n1 has 32 MiB of disk left"));
}

TEST_F(FullDisks, WhatWasRefusedIsNotTakenUpWhenTheBusRepeatsIt) {
    leave_free_everywhere(32);
    ASSERT_EQ(write(2).code, Code::no_space);
    const auto forwards = cluster.sent<wire::Forward>(2);
    ASSERT_EQ(forwards.size(), 1U);
    leave_free({1, 2, 3}, 1024);
    cluster.deliver(1, forwards[0]);
    cluster.advance(milliseconds{100});
    EXPECT_EQ(version_of(cluster, 1, "k"), 0U) << "its client was told that it is not there";
}

TEST_F(FullDisks, AWriteThatReachesALeaderAfterItsHandOverIsRefusedAtOnce) {
    cluster.advance(milliseconds{100});
    cluster.cut_link(3, 1);
    cluster.request(3, "late", put(1, "k", "v"));
    cluster.settle();
    const std::string delayed = cluster.sent<wire::Forward>(3).at(0);
    leave_free({1}, 32);
    for (int step = 0; step < 100 && leader() != 2; ++step)
        cluster.step();
    ASSERT_EQ(leader(), 2);
    leave_free({2, 3}, 32);
    cluster.heal();
    cluster.deliver(1, delayed);
    cluster.advance(milliseconds{1200});  // A refused copy is repeated after a second.
    const std::optional<End> end = end_of(cluster, 3, "late");
    ASSERT_TRUE(end);
    EXPECT_EQ(end->code, Code::no_space);
}

TEST_F(FullDisks, TheRepeatOfAnAppliedWriteGetsItsOutcome) {
    const wire::Request request = put(1, "k", "v", a_client, 1);
    ASSERT_EQ(end_of_request(1, request).code, Code::ok);
    leave_free_everywhere(32);
    const std::uint64_t entries = last(1);
    for (const int node : {1, 2})
        EXPECT_EQ(end_of_request(node, request).code, Code::ok);
    EXPECT_EQ(last(1), entries);
    EXPECT_EQ(end_of_request(1, put(1, "k", "v", a_client, 2)).code, Code::no_space);
}

TEST_F(FullDisks, ARefusalByAnOlderReleaseSettlesNothing) {
    cluster.cut(1);
    cluster.request(2, "c", put(1, "k", "v"));
    cluster.advance(milliseconds{10});
    const auto frame = wire::decode_peer_frame(cluster.sent<wire::Forward>(2).at(0));
    wire::ForwardReply reply;
    auto& refusal = reply.outcomes.emplace_back();
    refusal.id = std::get<wire::Forward>(frame->body).commands.at(0).id;
    refusal.outcome.code = Code::no_space;
    cluster.deliver(2, cluster.frame(1, 2, reply));
    cluster.advance(milliseconds{10});
    EXPECT_FALSE(end_of(cluster, 2, "c"));
    reply.refuses_for_good = true;
    cluster.deliver(2, cluster.frame(1, 2, reply));
    cluster.advance(milliseconds{10});
    EXPECT_EQ(end_of(cluster, 2, "c")->code, Code::no_space);
}

TEST(RepeatsTest, ACopyIsNewOnceWhateverItsOrder) {
    DuplicateFilter repeats(seconds{600});
    const auto is_new = [&](std::uint64_t copy, std::uint64_t origin = 100) {
        return !repeats.has_seen(Instant{}, NodeId{2}, origin, copy);
    };
    EXPECT_TRUE(is_new(100));
    EXPECT_TRUE(is_new(103));
    EXPECT_TRUE(is_new(101)) << "it was overtaken";
    for (const std::uint64_t copy : {100, 101, 103})
        EXPECT_FALSE(is_new(copy));
    EXPECT_TRUE(is_new(102));
    EXPECT_FALSE(is_new(102));
    EXPECT_TRUE(is_new(1'000'000)) << "a leader that is new to it";
    EXPECT_TRUE(is_new(999'999));
    EXPECT_FALSE(is_new(104)) << "so late that nobody knows";
    EXPECT_TRUE(is_new(7, 7)) << "another process";
    repeats.reset();
    EXPECT_TRUE(is_new(100));
}

TEST_F(FullDisks, ACompactionAheadOfTheStoreIsToldWhereThatIs) {
    ASSERT_EQ(write(1).code, Code::ok);
    for (const int node : {1, 2}) {
        const Error end =
            end_of_request(node, {.body = machine::without_session(machine::Compact{Revision{99'999}})});
        EXPECT_EQ(end.code, Code::future_revision);
        EXPECT_EQ(end.message, "revision: 99999 is not reached yet; the store is at 2") << node;
    }
}

TEST_F(FullDisks, IdsOfLeasesAreNumbersThatADoubleHolds) {
    for (std::uint64_t id = 1; id <= 50; ++id)
        cluster.request(
            1, "c", {.id = id, .body = machine::without_session(machine::LeaseGrant{.ttl = seconds{60}})});
    cluster.advance(milliseconds{100});
    for (const auto& lease : cluster.node(1).machine().leases())
        EXPECT_LT(lease.value, std::uint64_t{1} << 53);
    EXPECT_EQ(cluster.node(1).machine().lease_count(), 50U);
}

}  // namespace
}  // namespace kvbus::node::testing
