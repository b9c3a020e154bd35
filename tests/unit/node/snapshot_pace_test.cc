// How fast a member takes a snapshot beside many writes.
#include <gtest/gtest.h>

#include "node/snapshots/taker.h"
#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

// Returns the time that a snapshot of 8 MiB takes, while the log grows by so much in each millisecond.
Duration time_of_snapshot(const SnapshotTaker::Demand& demand, std::size_t log_bytes_per_millisecond) {
    machine::Machine machine;
    const std::string value(64 << 10, 'v');
    for (int number = 0; number < 128; ++number)
        (void)machine.apply(machine::without_session(machine::Put{std::to_string(number), value}));
    const SnapshotPolicy policy{.log_bytes_min = 1, .parts_per_turn = 1024, .chunk_bytes = 64 << 10};
    SnapshotTaker taker(policy, NodeId{1}, 1, nullptr, Index{1}, 100, 0);
    raft::Membership membership;
    membership.voters = {NodeId{1}};
    raft::Entry entry{{Term{1}, Index{1}},
                      raft::EntryType::commands,
                      Blob::copy_of(std::string(log_bytes_per_millisecond, 'e'))};
    FakeDisk disk;
    const Instant start = Instant{} + 1h;
    for (Instant now = start; now < start + 10s; now += 1ms) {
        entry.id.index = entry.id.index + 1;
        taker.applied(entry, 0);
        taker.turn(now, entry.id, membership, demand, machine, disk);
        if (taker.is_publishing()) return now - start;
        EXPECT_LE(taker.deadline(), now + 5ms);
    }
    return 10s;
}

TEST(SnapshotPace, BesideManyWritesItFollowsTheLogButNeverStops) {
    const auto milliseconds_beside = [](std::size_t log_bytes) {
        return static_cast<double>(to_milliseconds(time_of_snapshot({.prefers_writes = true}, log_bytes)));
    };
    EXPECT_NEAR(milliseconds_beside(0), 1000, 100);
    EXPECT_NEAR(milliseconds_beside(8 << 10), 200, 25);
}

TEST(SnapshotPace, NothingThatWaitsForASnapshotIsKeptWaiting) {
    const SnapshotTaker::Demand urgent[]{{.prefers_writes = false},
                                         {.wanted = Index{1}, .prefers_writes = true},
                                         {.disk = {.keeps_spares = false}, .prefers_writes = true},
                                         {.purged_through = Index{1}, .prefers_writes = true}};
    for (const SnapshotTaker::Demand& demand : urgent)
        EXPECT_LT(time_of_snapshot(demand, 0), 50ms) << &demand - urgent;
}

}  // namespace
}  // namespace kvbus::node::testing
