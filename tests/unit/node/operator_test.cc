// Tests request counters, the slow-request log, memory usage, new settings, and the leadership transfer at a
// stop or with a slow disk.
#include <gmock/gmock.h>

#include "base/latencies.h"
#include "base/random.h"
#include "node/health/resignation.h"
#include "node/reads/usage.h"
#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class Operated : public ::testing::Test {
  protected:
    Operated() { cluster_.elect(1); }

    [[nodiscard]] wire::NodeStatus status(int node) { return cluster_.node(node).status(cluster_.now()); }
    [[nodiscard]] bool leads(int node) { return status(node).role == "leader"; }
    void hold_disks(std::initializer_list<int> nodes, bool held) {
        for (const int node : nodes)
            cluster_.disk(node).held = held;
    }
    // Writes go on, and each sync of these nodes takes half a second.
    void write_with_slow_disks(std::initializer_list<int> nodes, Duration time) {
        for (; time > 0s; time -= 500ms) {
            hold_disks(nodes, true);
            for (int write = 0; write < 10; ++write) {
                cluster_.request(2, "c", put(1, "k", "v"));
                cluster_.advance(50ms);
            }
            hold_disks(nodes, false);
            cluster_.settle();
        }
    }

    Cluster cluster_{3};
};

TEST_F(Operated, CountsEachRequestOnceAtTheNodeThatWasAsked) {
    std::string frame;
    for (const wire::Request& request : {put(1, "a", "v"), put(2, "b", "v"), get(3, "a"), put(4, "c", "v")})
        wire::append_request(frame, request);
    cluster_.node(2).client_frame(cluster_.now(), {Blob::copy_of("c")}, frame);
    EXPECT_EQ(status(2).requests_under_way, 4U);
    cluster_.advance(5ms);
    const wire::NodeStatus asked = status(2);
    ASSERT_EQ(asked.requests.size(), 2U);
    EXPECT_EQ(asked.requests[0].type, "put");
    EXPECT_EQ(count_of(asked.requests[0].latencies), 3U);
    EXPECT_EQ(count_of(asked.requests[1].latencies), 1U);
    EXPECT_EQ(asked.requests_under_way, 0U);
    EXPECT_TRUE(status(1).requests.empty());
    EXPECT_EQ(status(1).proposals, 3U);
}

TEST_F(Operated, LogsOneSlowRequestASecondAndNoWatch) {
    ::testing::internal::CaptureStderr();
    cluster_.request(
        1, "w", {.id = 1, .timeout_ms = 150, .body = wire::WatchRequest{.key = "w", .from = Revision{2}}});
    hold_disks({1, 2, 3}, true);
    cluster_.request(1, "c", {.id = 1, .body = machine::without_session(machine::Delete{"a\n/", "a\n0"})});
    cluster_.request(1, "c", put(2, "k", "v"));
    cluster_.advance(200ms);
    hold_disks({1, 2, 3}, false);
    cluster_.advance(5ms);
    const std::string log = ::testing::internal::GetCapturedStderr();
    EXPECT_THAT(log, ::testing::ContainsRegex(
                         "a slow request took 20[0-9] ms: remove of the prefix \"a.+/\", by client 0"));
    EXPECT_EQ(std::ranges::count(log, '\n'), 1) << log;
    EXPECT_EQ(status(1).requests_slow, 2U);
}

TEST_F(Operated, TellsTheLagAndTheSilenceOfEachFollower) {
    cluster_.cut(3);
    cluster_.request(1, "c", put(1, "k", "v"));
    cluster_.advance(4s);
    const std::vector<PeerStatus> peers = status(1).peers;
    ASSERT_EQ(peers.size(), 2U);
    EXPECT_TRUE(peers[0].lag == 0 && !peers[0].is_silent());
    EXPECT_TRUE(peers[1].lag > 0 && peers[1].is_silent());
}

TEST_F(Operated, ALeaderStopsOnceAnotherLeads) {
    cluster_.advance(100ms);
    cluster_.node(1).begin_to_stop(cluster_.now());
    EXPECT_FALSE(cluster_.node(1).may_stop());
    cluster_.advance(5ms);
    EXPECT_TRUE(leads(2) || leads(3));
    EXPECT_TRUE(cluster_.node(1).may_stop());
}

TEST_F(Operated, ALeaderStopsThoughNobodyTakesOver) {
    cluster_.advance(100ms);
    cluster_.cut(1);
    cluster_.node(1).begin_to_stop(cluster_.now());
    cluster_.advance(400ms);
    EXPECT_FALSE(cluster_.node(1).may_stop());
    cluster_.advance(101ms);
    EXPECT_TRUE(cluster_.node(1).may_stop());
    cluster_.node(2).begin_to_stop(cluster_.now());
    EXPECT_TRUE(cluster_.node(2).may_stop());
}

TEST_F(Operated, ALeaderWithASlowDiskHandsOver) {
    write_with_slow_disks({1}, 2s);
    EXPECT_TRUE(leads(1));
    write_with_slow_disks({1}, 2s);
    EXPECT_FALSE(leads(1));
}

TEST_F(Operated, ALeaderStaysWhenMostDisksAreAsSlow) {
    write_with_slow_disks({1, 2}, 6s);
    EXPECT_TRUE(leads(1));
}

TEST(DiskLag, StallsWithQuickSyncsBetweenThemDoNotAddUp) {
    DiskLag lag(200ms, 3s);
    Instant now{1s};
    for (Index index{1}; index.value < 20; index = index + 1) {
        EXPECT_FALSE(lag.is_slow(now, index, index - 1));
        now += index.value % 2 == 0 ? 1ms : 2000ms;
        EXPECT_FALSE(lag.is_slow(now, index, index - 1));
    }
    EXPECT_TRUE(lag.is_slow(now + 1s, Index{19}, Index{18}));
}

TEST(DiskLag, NorWhenTheDiskIsUsuallyAhead) {
    DiskLag lag(200ms, 3s);
    Instant now{1s};
    for (Index index{2}; index.value < 40; index = index + 2) {
        EXPECT_FALSE(lag.is_slow(now, index, index - 1));
        EXPECT_FALSE(lag.is_slow(now += 1s, index, index - 1));
        EXPECT_FALSE(lag.is_slow(now, index, index));
        EXPECT_FALSE(lag.is_slow(now += 1h, index + 1, index + 1));
    }
}

TEST_F(Operated, TakesNewLimitsAtOnce) {
    Config settings;
    settings.memory_limit_bytes = 1;
    settings.machine.history.revisions_max = 1;
    for (std::uint64_t id = 1; id < 200; ++id)
        cluster_.request(1, "c", put(id, "k", "v"));
    cluster_.node(1).change_settings(cluster_.now(), settings);  // with a batch open
    cluster_.advance(5ms);
    EXPECT_EQ(version_of(cluster_, 3, "k"), 199U);
    EXPECT_EQ(cluster_.node(1).health(), Health::memory);
    settings.memory_limit_bytes = 0;
    cluster_.node(1).change_settings(cluster_.now(), settings);
    cluster_.request(1, "d", put(1, "k", "v"));
    cluster_.advance(5ms);
    EXPECT_EQ(cluster_.node(1).health(), Health::good);
    EXPECT_GT(status(3).compacted, Revision{100});
}

TEST_F(Operated, ALeaderIsNotHealthyWhileMostDisksAreFull) {
    cluster_.disk(2).free_bytes = cluster_.disk(3).free_bytes = 32 << 20;
    cluster_.advance(200ms);
    EXPECT_EQ(cluster_.node(1).health(), Health::most_full);
}

TEST(Usage, ItsPartsAddUpToTheMachinesOwnFigures) {
    Random random(1);
    machine::Machine machine;
    for (int step = 1; step <= 2000; ++step) {
        const std::string key =
            std::string(1, "ab\xff"[random.below(3)]) + "/" + std::to_string(random.below(50));
        const std::string value(random.below(30), 'v');
        (void)machine.apply(machine::without_session(
            random.below(4) == 0 ? machine::Change{machine::Delete{key}} : machine::Put{key, value}));
        if (step % 700 == 0)
            (void)machine.apply(machine::without_session(machine::Compact{machine.revision()}));
    }
    std::map<std::string, int> parts;
    PrefixUsage sum;
    wire::UsageRequest request;
    do {
        const UsagePart part = usage_of(machine, request, 40);
        for (const PrefixUsage& usage : part.prefixes) {
            ++parts[usage.prefix];
            sum = {"", sum.keys + usage.keys, sum.bytes + usage.bytes,
                   sum.history_bytes + usage.history_bytes};
        }
        request.from = part.next;
    } while (!request.from.empty());
    EXPECT_EQ(parts.size(), 3U);
    EXPECT_GT(parts["\xff/"], 1);
    EXPECT_EQ(sum.keys, machine.key_count());
    EXPECT_EQ(sum.bytes, machine.bytes());
    EXPECT_EQ(sum.history_bytes, machine.history_bytes());
}

}  // namespace
}  // namespace kvbus::node::testing
