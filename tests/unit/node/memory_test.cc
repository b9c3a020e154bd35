// A node within its memory budget.
#include <gmock/gmock.h>

#include "node/memory/budget.h"
#include "unit/node/snapshot_fixture.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

TEST(MemoryBudgets, TheQueuesFitBesideTheDefaultQuota) {
    for (std::uint64_t total = 256 << 20; total <= std::uint64_t{1} << 40; total += total / 3) {
        const MemoryBudget budget =
            divide_memory(total, default_quota(total), wire::limits::usual_request_bytes);
        EXPECT_LE(default_quota(total) + budget.requests + budget.socket_queue + budget.watch_cache +
                      budget.log_cache + budget.uncommitted + budget.holes + budget.snapshot_queue.abandon,
                  budget.ceiling)
            << total;
    }
    EXPECT_EQ(default_quota(128 << 20), 32U << 20);
    EXPECT_EQ(default_quota(512 << 20), 384U << 20);
    EXPECT_GT(divide_memory(128 << 20, 32 << 20, 10 << 20).requests * 3 / 4, wire::limits::entry_bytes_max);
}

class MemoryPressure : public Snapshots, protected ProcessMemory {
  protected:
    MemoryPressure() {
        config.memory_limit_bytes = 1 << 20;
        config.memory = {.total = 1 << 30, .ceiling = 1 << 30, .headroom = 1'600'000};
        config.in_flight_bytes_max = 16'000;
        config.raft.log_window_bytes = 8 << 10;
        config.process_memory = this;
        cluster = Cluster(3, config);
        cluster.elect(1);
        cluster.advance(1s);
    }
    std::uint64_t measure(std::uint64_t /*in_use*/, bool /*is_under_pressure*/) override {
        return config.memory.ceiling - left_;
    }
    void return_freed() override { ++trims; }

    void leave(std::uint64_t bytes, Duration time = 1500ms) {
        left_ = bytes;
        cluster.advance(time);
    }
    // Sends the changes together, and returns the result of the last one.
    Code code_of(const std::vector<machine::Change>& changes) {
        for (const machine::Change& change : changes)
            cluster.request(1, std::to_string(++clients_),
                            {.id = 1, .body = machine::without_session(change)});
        cluster.advance(10ms);
        return end_of(cluster, 1, std::to_string(clients_)).value_or(End{Code::timeout}).code;
    }

    Config config = small_snapshots();
    int trims = 0;

  private:
    std::uint64_t left_ = 1 << 29;
    int clients_ = 0;
};

TEST_F(MemoryPressure, IsAnsweredInStages) {
    const std::string value(2000, 'v');
    const machine::Put write{"k", value};
    for (int round = 0; round < 10; ++round)
        ASSERT_EQ(code_of({write, write}), Code::ok);
    EXPECT_GT(status(1).log_cache_bytes, 4000U);
    leave(500'000);
    EXPECT_LE(status(1).log_cache_bytes, 2048U);
    EXPECT_FALSE(status(1).compacted);
    leave(300'000, 2500ms);
    EXPECT_FALSE(status(1).compacted) << "buffers get time to yield";
    leave(300'000);
    EXPECT_EQ(status(2).history_bytes, 0U);
    EXPECT_EQ(code_of({write, write}), Code::ok);
    leave(100'000);
    EXPECT_EQ(code_of({write, write, write}), Code::overloaded) << "one is in flight, and one waits";
    EXPECT_EQ(code_of({write, machine::Delete{"k"}}), Code::ok);
    leave(0);
    EXPECT_EQ(code_of({write}), Code::no_space);
    EXPECT_EQ(code_of({machine::Delete{"k"}}), Code::ok);
    EXPECT_EQ(code_of({machine::Compact{Revision{revision(1).value + 1}}}), Code::future_revision)
        << "a compaction reaches the log";
    EXPECT_THAT(status(1).alarms.at(0).message, ::testing::HasSubstr("--memory-budget"));
    leave(1 << 29);
    EXPECT_EQ(code_of({write, write}), Code::ok);
}

TEST_F(MemoryPressure, TheHistoryFitsTheSmallestMember) {
    config.memory_limit_bytes = 20'000;
    cluster.node(3).change_settings(cluster.now(), config);
    cluster.advance(2s);
    for (int round = 0; round < 30; ++round)
        ASSERT_EQ(code_of({machine::Put{"k", std::string(2000, 'v')}}), Code::ok);
    EXPECT_LE(status(1).memory_bytes, 18'000U);
    EXPECT_TRUE(status(3).alarms.empty());
}

TEST_F(MemoryPressure, TheQuotaOfTheSmallestMemberStopsAllWriters) {
    config.memory_limit_bytes = 20'000;
    cluster.node(3).change_settings(cluster.now(), config);
    cluster.advance(2s);
    const std::string value(2000, 'v');
    for (int key = 0; key < 30; ++key)
        code_of({machine::Put{"k" + std::to_string(key), value}});
    EXPECT_LT(status(3).memory_bytes, 23'000U);
    EXPECT_EQ(code_of({machine::Put{"more", value}}), Code::no_space);
    EXPECT_THAT(status(1).alarms.at(0).message, ::testing::StartsWith("member n3 holds"));
    config.memory_limit_bytes = 0;
    cluster.node(3).change_settings(cluster.now(), config);
    cluster.advance(2s);
    EXPECT_EQ(code_of({machine::Put{"more", value}}), Code::ok);
}

TEST_F(MemoryPressure, AStateThatFillsTheProcessStopsWritersAtOnce) {
    ASSERT_EQ(code_of({machine::Put{"k", std::string(10'000, 'v')}}), Code::ok);
    config.memory.ceiling = config.memory.headroom / 2 + 5000;
    cluster.node(1).change_settings(cluster.now(), config);
    leave(0, 250ms);
    EXPECT_EQ(code_of({machine::Put{"more", "v"}}), Code::no_space);
}

TEST_F(MemoryPressure, DefragmentClosesAllHolesAndTrims) {
    write_much();
    ASSERT_EQ(code_of({machine::Delete{"k1", "k3"}}), Code::ok);
    ASSERT_EQ(code_of({machine::Compact{revision(1)}}), Code::ok);
    EXPECT_GT(status(1).fragmented_bytes, 0U);
    cluster.request(1, "d", {.id = 1, .body = wire::DefragmentRequest{}});
    cluster.advance(10ms);
    EXPECT_EQ(cluster.replies(1, "d").size(), 1U);
    EXPECT_EQ(status(1).fragmented_bytes, 0U);
    EXPECT_EQ(trims, 1);
}

class SnapshotQueue : public Snapshots {
  protected:
    // A snapshot has begun, and is far from its end.
    SnapshotQueue() : Snapshots(1) {
        for (int round = 0; round < 5; ++round)
            write_much();
        cluster.request(1, "all", {.id = 1, .body = machine::without_session(machine::Compact{revision(1)})});
        cluster.advance(200ms);
        before = status(1).snapshot_index;
        cluster.request(1, "large", put(1, "large", std::string(16 << 10, 'v')));
        cluster.settle();
    }

    std::uint64_t before = 0;
};

TEST_F(SnapshotQueue, ThatIsLongMakesWritesWait) {
    cluster.disk(1).chunk_bytes_waiting = MemoryBudget{}.snapshot_queue.throttle + 1;
    cluster.request(1, "w", put(1, "k", "v"));
    cluster.advance(100ms);
    EXPECT_FALSE(end_of(cluster, 1, "w"));
    cluster.disk(1).chunk_bytes_waiting = 0;
    cluster.advance(200ms);
    EXPECT_TRUE(end_of(cluster, 1, "w"));
    EXPECT_GT(status(1).snapshot_index, before);
}

TEST_F(SnapshotQueue, ThatOverflowsTakesNoMoreAndTheSnapshotIsRepeated) {
    FakeDisk& disk = cluster.disk(1);
    cluster.request(1, "d", {.id = 1, .body = machine::without_session(machine::Delete{"k", "l"})});
    cluster.node(1).turn(cluster.now());
    cluster.node(1).persisted(cluster.now(), disk.finish());
    disk.chunk_bytes_waiting = MemoryBudget{}.snapshot_queue.abandon + 1;
    const std::size_t chunks = disk.chunks.size();
    cluster.advance(10ms);
    EXPECT_LT(disk.chunks.size(), chunks);
    disk.chunk_bytes_waiting = 0;
    cluster.advance(500ms);
    EXPECT_EQ(status(1).snapshot_index, status(1).applied);
    cluster.restart(1);
    EXPECT_EQ(status(1).keys, 1U);
}

class StateReplacement : public Snapshots {
  protected:
    // Node 3 has dropped its state of 40 keys, and has not loaded the snapshot yet.
    void SetUp() override {
        Config config = small_snapshots();
        config.memory.total = 4;
        cluster = Cluster(3, config);
        cluster.elect(1);
        write_much();

        cut_off(3);
        for (int round = 0; round < 3; ++round)
            write_much();
        cluster.heal();
        for (int step = 0; step < 5000 && status(3).keys == 40; ++step)
            cluster.step();
        ASSERT_EQ(status(3).keys, 0U);
    }
};

TEST_F(StateReplacement, NeitherServesNorCampaignsMeanwhile) {
    cluster.disk(3).held = true;
    cluster.request(3, "r", get(1, "k1", true));
    cluster.cut(1);
    cluster.cut(2);
    cluster.advance(3s);
    EXPECT_EQ(std::get<Error>(cluster.replies(3, "r").at(0).body).code, Code::unavailable);
    EXPECT_EQ(status(3).role, "follower");
    EXPECT_FALSE(cluster.node(3).serving());
    cluster.disk(3).held = false;
    catch_up(3);
    cluster.advance(3s);
    EXPECT_TRUE(is_whole(3));
    EXPECT_TRUE(cluster.node(3).serving());
}

TEST_F(StateReplacement, ThatFailsLosesNothing) {
    cluster.disk(3).discard(cluster.disk(3).loads.at(0).meta.id);
    cluster.node(3).loaded(cluster.now(), cluster.disk(3).loads.at(0), Error{Code::io, "cannot read"});
    EXPECT_TRUE(cluster.node(3).has_lost_state());
    const wire::NodeStatus before = status(3);
    cluster.restart(3);
    EXPECT_GT(status(3).keys, 0U) << "as far as the stored commit index";
    EXPECT_EQ(status(3).snapshot_index, before.snapshot_index);
    EXPECT_EQ(status(3).last, before.last);
    catch_up(3);
    EXPECT_TRUE(is_whole(3));
}

}  // namespace

}  // namespace kvbus::node::testing
