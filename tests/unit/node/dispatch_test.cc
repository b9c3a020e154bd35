// A write has one life: its deadline and cancellation hold, a repeat adds no work, and its reply follows its
// application. A flood delays only its own sender.
#include <map>
#include <string>

#include <gmock/gmock.h>

#include "unit/node/fake_ports.h"
#include "wire/shed_write.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class Dispatch : public ::testing::Test {
  protected:
    Dispatch() { cluster_.elect(1); }

    static wire::Request within(Duration timeout, wire::Request request) {
        request.timeout_ms = static_cast<std::uint32_t>(to_milliseconds(timeout));
        return request;
    }
    void hold_disks(bool is_held) { cluster_.disk(2).held = cluster_.disk(3).held = is_held; }
    void flood(int node, std::uint64_t count) {
        for (std::uint64_t id = 1; id <= count; ++id)
            cluster_.request(node, "flood", within(60s, put(id, "flood", large_value_)));
        cluster_.settle();
    }
    // The followers' disks finish what they have, once.
    void commit_once() {
        for (const int node : {2, 3})
            if (!cluster_.disk(node).writes.empty())
                cluster_.node(node).persisted(cluster_.now(), cluster_.disk(node).finish());
        cluster_.settle();
    }
    // The cluster completes ten writes in a second, however large its window is.
    void commit_slowly_for(Duration time) {
        cluster_.settle();
        for (const Instant end = cluster_.now() + time; cluster_.now() < end;) {
            const std::uint64_t in_flight =
                under_way(1) - cluster_.node(1).status(cluster_.now()).queued_calls;
            cluster_.advance(100ms * std::max<std::uint64_t>(in_flight, 1));
            commit_once();
        }
    }
    [[nodiscard]] std::uint64_t refused_as_late() {
        const wire::NodeStatus status = cluster_.node(1).status(cluster_.now());
        const auto found = std::ranges::find(status.refusals, "late_write", &wire::RefusalCount::reason);
        return found == status.refusals.end() ? 0 : found->total;
    }
    [[nodiscard]] std::uint64_t proposals() { return cluster_.node(1).status(cluster_.now()).proposals; }
    [[nodiscard]] std::uint64_t under_way(int node) {
        return cluster_.node(node).status(cluster_.now()).requests_under_way;
    }

    Cluster cluster_{3};
    const std::string large_value_ = std::string(100'000, 'v');
};

TEST_F(Dispatch, ARepeatWaitsForTheWriteInFlightAndCostsNoEntry) {
    const std::uint64_t before = proposals();
    hold_disks(true);
    cluster_.request(1, "first", within(100ms, put(1, "k", "v", a_client, 1)));
    cluster_.advance(200ms);
    EXPECT_EQ(end_of(cluster_, 1, "first")->code, Code::outcome_unknown);
    cluster_.request(1, "second", put(2, "k", "v", a_client, 1));
    cluster_.request(2, "third", put(3, "k", "v", a_client, 1));
    cluster_.advance(1500ms);  // The follower repeats it too.
    hold_disks(false);
    cluster_.advance(10ms);
    cluster_.request(1, "fourth", put(4, "k", "v", a_client, 1));
    cluster_.settle();

    EXPECT_EQ(end_of(cluster_, 1, "second")->revision, Revision{2});
    EXPECT_EQ(end_of(cluster_, 2, "third")->revision, Revision{2});
    EXPECT_EQ(end_of(cluster_, 1, "fourth")->revision, Revision{2});
    EXPECT_EQ(proposals() - before, 1U);
    EXPECT_EQ(under_way(1), 0U);
}

TEST_F(Dispatch, SteadyWritesShareRoundsAndTheLastOneDoesNotWaitForAHeartbeat) {
    cluster_.set_round_trip(4ms);
    constexpr std::uint64_t writes = 400;
    const auto entries = [&] { return cluster_.node(1).core().last().value; };
    const std::uint64_t before = entries();
    std::uint64_t id = 0;
    while (id < writes) {
        const std::uint64_t earlier = entries();
        cluster_.request(1, "client", put(++id, "k", "v"));
        cluster_.settle();
        // The batch waits, so the node has to ask for a turn.
        if (entries() == earlier) {
            ASSERT_LE(cluster_.node(1).deadline(), cluster_.now() + Config{}.write_batch_wait_max);
        }
        cluster_.advance(1ms);
    }
    cluster_.advance(Config{}.write_batch_wait_max + 4ms);
    EXPECT_EQ(under_way(1), 0U);
    EXPECT_LT(entries() - before, writes / 4);
}

TEST_F(Dispatch, AWriteThatExpiresInTheQueueIsRefusedAndNeverApplied) {
    hold_disks(true);
    flood(1, 10);
    cluster_.request(1, "late", within(100ms, put(1, "k", "v")));
    cluster_.advance(150ms);
    const std::optional<End> end = end_of(cluster_, 1, "late");
    EXPECT_TRUE(wire::is_shed_write({end->code, end->message}));
    hold_disks(false);
    cluster_.advance(100ms);
    EXPECT_EQ(version_of(cluster_, 1, "flood"), 10U);
    EXPECT_EQ(version_of(cluster_, 1, "k"), 0U);
}

TEST_F(Dispatch, TheStatusCountsQueuedAndRefusedWrites) {
    hold_disks(true);
    flood(1, 10);
    cluster_.request(1, "late", within(100ms, put(1, "k", "v")));
    cluster_.advance(150ms);
    const wire::NodeStatus status = cluster_.node(1).status(cluster_.now());
    EXPECT_EQ(status.queued_calls, 7U);
    EXPECT_EQ(std::ranges::find(status.refusals, "late_write", &wire::RefusalCount::reason)->total, 1U);
    commit_once();
    EXPECT_GE(cluster_.node(1).status(cluster_.now()).queue_wait_us, 150'000U);
}

TEST_F(Dispatch, ALongBacklogOfANativeClientIsRefusedEarly) {
    hold_disks(true);
    flood(1, 150);
    commit_slowly_for(4s);
    EXPECT_GT(refused_as_late(), 50U);
}

TEST_F(Dispatch, TheBacklogOfEtcdsApiIsNotJudgedTwiceNorHeldAgainstOthers) {
    hold_disks(true);
    const Route api{.address = Blob::copy_of("api"), .is_in_process = true, .is_of_api = true};
    for (std::uint64_t id = 1; id <= 200; ++id) {
        std::string body;
        wire::append_request(body, within(60s, put(id, "flood", large_value_)));
        cluster_.node(1).client_frame(cluster_.now(), api, body);
    }
    commit_slowly_for(4s);
    for (std::uint64_t id = 1; id <= 3; ++id)
        cluster_.request(1, "quiet", within(60s, put(id, "k", large_value_)));
    commit_slowly_for(4s);
    EXPECT_GT(cluster_.node(1).status(cluster_.now()).queued_calls, 50U);
    EXPECT_EQ(refused_as_late(), 0U);
}

TEST_F(Dispatch, TheLeaderKeepsWhatAFollowersWindowHasLetThrough) {
    cluster_.advance(3s);
    hold_disks(true);
    cluster_.request(3, "c", within(60s, put(1, "flood", large_value_)));
    cluster_.node(3).turn(cluster_.now());
    const std::string frame = cluster_.sent<wire::Forward>(3).at(0);
    auto forward = std::get<wire::Forward>(wire::decode_peer_frame(frame)->body);
    for (int copy = 0; copy < 150; ++copy) {
        ++forward.commands.at(0).id;
        ++forward.commands.at(0).command.sequence.value;
        cluster_.deliver(1, cluster_.frame(3, 1, forward));
    }
    commit_slowly_for(4s);
    EXPECT_GT(cluster_.node(1).status(cluster_.now()).queued_calls, 50U);
    EXPECT_EQ(refused_as_late(), 0U);
}

TEST_F(Dispatch, SlowCommitsTakeLittleOfTheTimeThatAWriteMayWait) {
    hold_disks(true);
    for (std::uint64_t id = 1; id <= 5; ++id) {  // The latency target rises to its maximum.
        cluster_.request(1, "earlier", within(60s, put(id, "k", "v")));
        cluster_.advance(3s);
        commit_once();
    }
    flood(1, 10);
    cluster_.request(1, "flood", within(7s, put(11, "k", "v")));
    cluster_.advance(5400ms);
    EXPECT_EQ(refused_as_late(), 0U);
    cluster_.advance(400ms);
    EXPECT_EQ(refused_as_late(), 1U);
}

TEST_F(Dispatch, AGatewaysCreditFollowsTheWindowAndFitsTheQueue) {
    const WriteCredit idle = cluster_.node(1).write_credit(cluster_.now());
    flood(1, idle.memory / large_value_.size());
    EXPECT_EQ(version_of(cluster_, 1, "flood"), idle.memory / large_value_.size());
    EXPECT_GT(cluster_.node(1).write_credit(cluster_.now()).window, 10 * idle.window);
    cluster_.advance(60s);
    EXPECT_LT(cluster_.node(1).write_credit(cluster_.now()).window, 2 * idle.window);
    cluster_.cut(3);
    cluster_.advance(3s);
    EXPECT_EQ(cluster_.node(3).write_credit(cluster_.now()).window, idle.memory);
}

TEST_F(Dispatch, AWriteThatExpiresBeforeItsBatchIsProposedLeavesTheBatch) {
    cluster_.request(1, "late", within(100ms, put(1, "late", "v")));
    cluster_.request(1, "patient", put(1, "patient", "v"));
    cluster_.skip(101ms);
    cluster_.advance(10ms);
    EXPECT_EQ(end_of(cluster_, 1, "late")->code, Code::unavailable);
    EXPECT_EQ(end_of(cluster_, 1, "patient")->code, Code::ok);
    EXPECT_EQ(version_of(cluster_, 1, "late"), 0U);
}

TEST_F(Dispatch, ACancelledWriteIsNotSentAgain) {
    cluster_.cut(3);
    cluster_.request(3, "c", within(60s, put(7, "sent", "v")));
    cluster_.advance(3s);
    cluster_.request(3, "c", within(60s, put(8, "queued", "v")));
    cluster_.request(3, "other", within(60s, put(8, "kept", "v")));
    for (const std::uint64_t id : {7, 8})
        cluster_.request(3, "c", {.body = wire::CancelRequest{id}});
    cluster_.heal();
    cluster_.advance(5s);
    EXPECT_EQ(version_of(cluster_, 1, "sent") + version_of(cluster_, 1, "queued"), 0U);
    EXPECT_EQ(version_of(cluster_, 1, "kept"), 1U);
    EXPECT_EQ(under_way(3), 0U);
}

TEST_F(Dispatch, AWriteOfAClosedConnectionDoesNotWaitForALeader) {
    cluster_.cut(3);
    cluster_.advance(3s);
    cluster_.request(3, "gone", within(60s, put(1, "k", "v")));
    cluster_.reply_port(3).closed.insert("gone");
    cluster_.heal();
    cluster_.advance(3s);
    EXPECT_EQ(version_of(cluster_, 1, "k"), 0U);

    cluster_.request(3, "gone", put(2, "k", "v"));
    cluster_.settle();
    EXPECT_EQ(version_of(cluster_, 1, "k"), 1U) << "a client need not wait for its reply";
}

TEST_F(Dispatch, AWriteOfAClosedConnectionIsNotSentAgainToTheSameLeader) {
    cluster_.advance(3s);
    const raft::Role before = cluster_.node(3).core().role();
    for (const char* client : {"gone", "waiting"})
        cluster_.request(3, client, within(60s, put(1, client, "v")));
    cluster_.node(3).turn(cluster_.now());
    cluster_.transport(3).frames.clear();
    cluster_.reply_port(3).closed.insert("gone");
    cluster_.advance(3s);
    ASSERT_EQ(cluster_.node(3).core().role(), before);
    EXPECT_EQ(version_of(cluster_, 1, "gone"), 0U);
    EXPECT_EQ(version_of(cluster_, 1, "waiting"), 1U);
    EXPECT_EQ(under_way(3), 0U);
}

TEST_F(Dispatch, TheLeaderDropsAWriteThatHasExpiredOnTheLink) {
    cluster_.advance(3s);
    cluster_.request(3, "c", within(300ms, put(1, "k", "v")));
    cluster_.node(3).turn(cluster_.now());
    cluster_.transport(3).frames.clear();
    cluster_.advance(400ms);
    cluster_.deliver(1, cluster_.sent<wire::Forward>(3).at(0));
    cluster_.advance(10ms);
    EXPECT_EQ(version_of(cluster_, 1, "k"), 0U);
}

TEST_F(Dispatch, AFollowerAnswersOnlyWhatItHasApplied) {
    cluster_.request(3, "c",
                     {.id = 1, .body = machine::without_session(machine::LeaseGrant{LeaseId{5}, 1h})});
    cluster_.node(3).turn(cluster_.now());
    cluster_.deliver(1, cluster_.sent<wire::Forward>(3).at(0));
    cluster_.cut(3);
    cluster_.settle();
    cluster_.deliver(3, cluster_.sent<wire::ForwardReply>(1).at(0));
    cluster_.settle();
    EXPECT_TRUE(cluster_.replies(3, "c").empty());

    cluster_.heal();
    cluster_.advance(300ms);
    EXPECT_EQ(cluster_.replies(3, "c").size(), 1U);
    EXPECT_EQ(cluster_.node(3).machine().lease_count(), 1U);
}

TEST_F(Dispatch, AQuietClientOvertakesAFlood) {
    for (const int node : {1, 2}) {
        cluster_.advance(10s);
        hold_disks(true);
        flood(node, 200);
        cluster_.request(node, "quiet", put(1, "k", "v"));
        for (int round = 0; round < 2; ++round)
            commit_once();
        EXPECT_TRUE(end_of(cluster_, node, "quiet"));
        EXPECT_LT(cluster_.replies(node, "flood").size(), 50U);
        hold_disks(false);
    }
}

TEST_F(Dispatch, OnlyKeepAlivesOfKnownLeasesSkipTheQueue) {
    cluster_.request(1, "c",
                     {.id = 1, .body = machine::without_session(machine::LeaseGrant{LeaseId{5}, 1h})});
    cluster_.settle();
    hold_disks(true);
    flood(1, 200);
    const auto proposals_for = [&](LeaseId lease) {
        const std::uint64_t before = proposals();
        cluster_.request(1, "c", {.id = 2, .body = machine::without_session(machine::LeaseKeepAlive{lease})});
        cluster_.settle();
        return proposals() - before;
    };
    EXPECT_EQ(proposals_for(LeaseId{6}), 0U);
    EXPECT_EQ(proposals_for(LeaseId{5}), 1U);
}

TEST_F(Dispatch, AQuietClientsScanOvertakesThoseOfAFlood) {
    for (std::uint64_t key = 0; key < 1000; ++key)
        cluster_.request(1, "writer", put(key, "k" + std::to_string(key), "v"));
    cluster_.settle();
    const wire::Request scan{.body =
                                 wire::RangeRequest{{.key = "k", .range_end = "l", .keys_only = true}, true}};
    for (int count = 0; count < 100; ++count)
        cluster_.request(1, "flood", scan);
    cluster_.request(1, "quiet", scan);
    for (int turn = 0; turn < 3; ++turn)
        cluster_.step();
    EXPECT_EQ(cluster_.replies(1, "quiet").size(), 1U);
    EXPECT_LT(cluster_.replies(1, "flood").size(), 50U);
}

// The window grows until the memory of the node limits it, to four of these writes in each round.
TEST(Overload, IsRefusedEarlyAtTheExpenseOfItsSender) {
    Config config;
    config.in_flight_bytes_max = 1'600'000;
    Cluster cluster(1, config);
    cluster.elect(1);
    cluster.disk(1).held = true;
    const std::string value(100'000, 'v');
    std::map<std::string, std::map<Code, int>> ends;
    for (std::uint64_t round = 0; round < 20; ++round) {
        for (std::uint64_t id = 0; id < 12; ++id)
            cluster.request(1, "flood", put(id, "flood", value));
        cluster.request(1, "quiet", put(round, "k", "v"));
        cluster.advance(100ms);
        cluster.node(1).persisted(cluster.now(), cluster.disk(1).finish());
        cluster.settle();
        for (const char* client : {"flood", "quiet"}) {
            for (const wire::Reply& reply : cluster.replies(1, client)) {
                const auto* error = std::get_if<Error>(&reply.body);
                ++ends[client][error == nullptr ? Code::ok : error->code];
            }
        }
    }
    EXPECT_GE(ends["quiet"][Code::ok], 19);
    EXPECT_EQ(ends["quiet"].size(), 1U);
    EXPECT_GE(ends["flood"][Code::ok], 60);
    EXPECT_GE(ends["flood"][Code::overloaded], 140);
}

}  // namespace
}  // namespace kvbus::node::testing
