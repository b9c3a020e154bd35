// How nodes follow the plan of the disk, compress their snapshots, and purge after an erasure.
#include <gmock/gmock.h>

#include "compression/chunks.h"
#include "unit/node/snapshot_fixture.h"
#include "wire/compressed/chunk.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::milliseconds;

class PlannedDisk : public Snapshots {
  protected:
    static constexpr std::uint64_t mib = 1 << 20;

    PlannedDisk() : Snapshots(1) {
        Config config = small_snapshots();
        config.snapshots = {.log_bytes_min = 100 * mib};
        config.disk_free_bytes_min = 4 * mib;
        cluster.node(1).change_settings(cluster.now(), config);
    }
    End write(const machine::Change& change) {
        cluster.request(1, "c", {.id = 1, .body = machine::without_session(change)});
        cluster.advance(milliseconds{5});
        return end_of(cluster, 1, "c").value();
    }
    End put_mib(const std::string& key) { return write(machine::Put{key, std::string(mib, 'v')}); }
    // Leaves a state of 8 MiB, and an early snapshot that does not advance.
    void hold_snapshot(std::uint64_t free_bytes) {
        Config config = small_snapshots();
        config.snapshots = {.log_bytes_min = 100 * mib, .parts_per_turn = 1};
        config.disk_free_bytes_min = 4 * mib;
        cluster.node(1).change_settings(cluster.now(), config);
        for (int key = 0; key < 1000; ++key)
            ASSERT_EQ(write(machine::Put{"k" + std::to_string(key), std::string(8 << 10, 'v')}).code,
                      Code::ok);
        cluster.disk(1).free_bytes = free_bytes;
        for (int step = 0; step < 100 && cluster.disk(1).chunks.empty(); ++step)
            cluster.node(1).turn(cluster.now());
        cluster.disk(1).chunk_bytes_waiting = 10 * mib;
    }
};

TEST_F(PlannedDisk, RefusesGrowthWhileTheNextSnapshotStillFits) {
    for (const char* key : {"a", "b", "c", "d"})
        ASSERT_EQ(put_mib(key).code, Code::ok);
    EXPECT_TRUE(cluster.disk(1).keeps_spares);
    EXPECT_EQ(status(1).snapshot_index, 0U);

    cluster.disk(1).free_bytes = 7 * mib;
    cluster.step();  // The plan follows the free space in the next turn.
    const End refused = put_mib("e");
    EXPECT_EQ(refused.code, Code::no_space);
    EXPECT_THAT(refused.message,
                ::testing::HasSubstr("4 MiB for its next snapshot; remove keys and compact"));
    EXPECT_FALSE(cluster.disk(1).keeps_spares);
    cluster.advance(milliseconds{100});
    EXPECT_GT(status(1).snapshot_index, 0U) << "it is early";
    EXPECT_EQ(status(1).log_start, status(1).snapshot_index) << "it frees all of the log";

    EXPECT_EQ(write(machine::Compact{write(machine::Delete{"a", "c"}).revision}).code, Code::ok);
    cluster.advance(milliseconds{100});
    EXPECT_EQ(put_mib("e").code, Code::ok);
}

TEST_F(PlannedDisk, ASnapshotOfDeletedKeysDoesNotKeepTheirSpace) {
    hold_snapshot(10 * mib);
    ASSERT_EQ(put_mib("a").code, Code::no_space);
    ASSERT_EQ(status(1).snapshot_index, 0U);

    EXPECT_EQ(write(machine::Compact{write(machine::Delete{"k", "l"}).revision}).code, Code::ok);
    cluster.advance(milliseconds{100});
    EXPECT_EQ(put_mib("a").code, Code::ok);
}

TEST_F(PlannedDisk, WritesWaitForASnapshotButNotForOneThatHangs) {
    hold_snapshot(13 * mib);
    cluster.advance(milliseconds{5});
    cluster.request(1, "w", put(1, "a", "v"));
    cluster.advance(milliseconds{100});
    EXPECT_EQ(version_of(cluster, 1, "a"), 0U);
    cluster.advance(milliseconds{600});
    EXPECT_EQ(version_of(cluster, 1, "a"), 1U);
    EXPECT_EQ(status(1).snapshot_index, 0U);
}

TEST_F(PlannedDisk, CountsTheKeyOfEachChange) {
    const std::string key(2000, 'k');
    for (int change = 0; change < 600; ++change)
        ASSERT_EQ(write(machine::Put{key, "v"}).code, Code::ok);
    cluster.disk(1).free_bytes = 5 * mib;
    EXPECT_EQ(write(machine::Put{key, "v"}).code, Code::no_space);
    cluster.advance(milliseconds{300});
    const machine::Machine& machine = cluster.node(1).machine();
    EXPECT_GE(machine.image_bytes_max(), cluster.disk(1).durable.snapshot.value().bytes);

    EXPECT_EQ(write(machine::Compact{write(machine::Delete{key}).revision}).code, Code::ok);
    cluster.advance(milliseconds{300});
    EXPECT_EQ(machine.image_bytes_max(), machine.memory_bytes());
    EXPECT_EQ(write(machine::Put{key, "v"}).code, Code::ok);
}

using OfferedSnapshots = Snapshots;

TEST_F(OfferedSnapshots, GetSpaceFromTheHistoryAndTheArchiveBeforeTheyFit) {
    cut_off(3);
    write_much();
    write_much();
    cluster.disk(3).free_bytes = 200 << 10;
    const std::uint64_t before = cluster.node(3).disk_bytes_needed();
    catch_up(3);
    ASSERT_FALSE(is_whole(3));
    EXPECT_GT(cluster.node(3).disk_bytes_needed(), before + status(1).snapshot_bytes / 2);
}

using CompressedSnapshots = Snapshots;

TEST_F(CompressedSnapshots, StayCompressedAtAFollowerAndArePlainForOlderClients) {
    cut_off(3);
    write_much();
    write_much();
    catch_up(3);
    ASSERT_TRUE(is_whole(3));
    const wire::ChunkName name = wire::chunk_at(cluster.disk(3).durable.snapshot.value(), 0).value();
    const std::string stored = cluster.disk(3).chunks.at(name);
    ASSERT_TRUE(wire::is_compressed(stored));
    for (const machine::Level reads :
         {machine::Level{}, machine::level_witness, machine::level_compression}) {
        cluster.request(3, "f", {.id = 1, .body = wire::SnapshotChunkRequest{name, reads}});
        cluster.advance(milliseconds{5});
        const auto reply = std::get<wire::SnapshotChunkReply>(cluster.replies(3, "f").at(0).body);
        EXPECT_EQ(reply.bytes,
                  reads == machine::level_compression ? stored : decompressed({name, stored})->bytes);
        EXPECT_EQ(reply.hash, wire::hash_of(name, reply.bytes));
    }
}

TEST(HeldLevel, KeepsSnapshotsPlain) {
    Config config = small_snapshots();
    config.held_level = machine::level_witness;
    Cluster cluster(1, config);
    cluster.elect(1);
    cluster.request(1, "c", put(1, "k", std::string(20'000, 'v')));
    cluster.advance(milliseconds{100});
    ASSERT_FALSE(cluster.disk(1).chunks.empty());
    for (const auto& [name, bytes] : cluster.disk(1).chunks)
        EXPECT_FALSE(wire::is_compressed(bytes));
}

class Purges : public Snapshots {
  protected:
    Purges() {
        write(machine::Put{"a", "the-secret"});
        write(machine::Delete{"a"});
    }
    void write(const machine::Change& change) {
        cluster.request(1, "c", {.id = 1, .body = machine::without_session(change)});
        cluster.advance(milliseconds{50});
        ASSERT_EQ(end_of(cluster, 1, "c").value().code, Code::ok);
    }
    bool log_has_secret(int node) {
        return std::ranges::any_of(cluster.disk(node).durable.entries, [](const raft::Entry& entry) {
            return entry.data.view().find("the-secret") != std::string_view::npos;
        });
    }
    bool snapshot_has_secret(int node) {
        const FakeDisk& disk = cluster.disk(node);
        return std::ranges::any_of(disk.chunks, [&](const auto& chunk) {
            return chunk.first.snapshot == disk.durable.snapshot.value().meta.id &&
                   decompressed({chunk.first, chunk.second})->bytes.find("the-secret") != std::string::npos;
        });
    }
};

TEST_F(Purges, ReplaceTheLogAtOnceAndTheSnapshotAfterTheCompaction) {
    ASSERT_TRUE(log_has_secret(2));
    write(machine::Erase{{{"a"}}});
    for (const int node : {1, 2, 3}) {
        EXPECT_FALSE(log_has_secret(node));
        EXPECT_TRUE(snapshot_has_secret(node)) << "the MVCC history has it";
        EXPECT_EQ(status(node).is_purging, 0U);
        EXPECT_EQ(status(node).log_start, status(node).snapshot_index);
    }
    write(machine::Compact{revision(1)});
    cluster.advance(milliseconds{200});
    for (const int node : {1, 2, 3}) {
        EXPECT_FALSE(snapshot_has_secret(node));
        EXPECT_EQ(cluster.disk(node).purges_begun, 2);
        EXPECT_TRUE(cluster.disk(node).keeps_spares);
    }
}

// Each entry releases a few MiB of compacted values, the oldest first.
TEST_F(Purges, WaitUntilALargeHistoryIsReleased) {
    for (int version = 0; version < 24; ++version)
        write(machine::Put{"large", std::string(1 << 20, 'v')});
    write(machine::Put{"b", "the-secret"});
    write(machine::Delete{"b"});
    write(machine::Erase{{{"a"}, {"b"}}, true});
    cluster.advance(std::chrono::seconds{1});
    for (const int node : {1, 2, 3}) {
        EXPECT_EQ(status(node).is_purging, 0U);
        EXPECT_FALSE(snapshot_has_secret(node));
    }
}

TEST_F(Purges, OfALeaderWaitForAFollowerThatStillReadsTheLog) {
    cluster.disk(3).held = true;
    write(machine::Erase{{{"a"}}});
    cluster.advance(milliseconds{500});
    EXPECT_FALSE(log_has_secret(2));
    EXPECT_TRUE(log_has_secret(1));
    cluster.disk(3).held = false;
    cluster.advance(milliseconds{200});
    EXPECT_FALSE(log_has_secret(1) || log_has_secret(3));
    EXPECT_TRUE(cluster.disk(3).loaded.empty());
}

TEST_F(Purges, OfALeaderDoNotWaitForAFollowerWhoseDiskHasStopped) {
    cluster.disk(3).held = true;
    write(machine::Erase{{{"a"}}});
    cluster.advance(std::chrono::seconds{6});
    EXPECT_FALSE(log_has_secret(1));
}

TEST_F(Purges, BindAMemberThatWasAwayAndSurviveACrash) {
    cut_off(3);
    cluster.disk(2).purges_to_repeat = 1000;
    write(machine::Erase{{{"a"}}, true});
    cluster.advance(milliseconds{300});
    EXPECT_EQ(status(2).is_purging, 1U);
    EXPECT_LT(cluster.disk(2).purges_to_repeat, 999);
    cluster.disk(2).purges_to_repeat = 0;
    cluster.restart(2);
    cluster.heal();
    cluster.advance(std::chrono::seconds{2});
    for (const int node : {1, 2, 3}) {
        EXPECT_FALSE(log_has_secret(node) || snapshot_has_secret(node));
        EXPECT_EQ(cluster.disk(node).purged, cluster.node(1).machine().purge_number());
    }
    const int begun = cluster.disk(3).purges_begun;
    cluster.restart(3);
    cluster.advance(milliseconds{500});
    EXPECT_EQ(cluster.disk(3).purges_begun, begun);
}

}  // namespace
}  // namespace kvbus::node::testing
