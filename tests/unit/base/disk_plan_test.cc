// The plan of the disk, in a model of a member that follows it.
#include <algorithm>
#include <utility>

#include <gtest/gtest.h>

#include "base/disk/plan.h"
#include "base/random.h"

namespace kvbus {
namespace {

constexpr std::uint64_t mib = 1 << 20;

// In each step a client writes one MiB, and a running snapshot advances.
struct ModelMember {
    std::uint64_t capacity = 0;
    std::uint64_t snapshot_bytes_per_step = mib;
    std::uint64_t compression = 1;
    std::uint64_t history_bytes_max = 0;

    DiskState disk{.free_min = usual_disk_free_min};
    std::uint64_t stored_snapshot_bytes = 0, log_bytes_beside_snapshot = 0;
    std::uint64_t refusals = 0, snapshots = 0, history_dropped_early = 0;

    DiskPlan plan() {
        const std::uint64_t running = disk.running ? disk.running->stored_bytes : 0;
        const std::uint64_t used = stored_snapshot_bytes + running + disk.log_bytes + disk.history_bytes;
        EXPECT_LE(used + disk.free_min / 4, capacity) << "deletes need space too";
        disk.free_bytes = capacity - std::min(capacity, used);
        return plan_disk(disk);
    }

    // Returns false if the write has to wait, or is refused.
    bool step(bool grows) {
        advance_snapshot();
        for (; disk.history_bytes > 0 && plan().history_leaves_free > disk.free_bytes;
             disk.history_bytes -= mib)
            history_dropped_early += mib;
        const DiskPlan present = plan();
        if (present.paces_log) return false;
        if (disk.free_bytes < disk.free_min + present.set_aside_bytes) {
            ++refusals;
            return false;
        }
        disk.log_bytes += mib;
        log_bytes_beside_snapshot += mib;
        if (grows) disk.state_bytes += mib;
        if (disk.history_bytes < history_bytes_max && disk.free_bytes > present.history_leaves_free + 2 * mib)
            disk.history_bytes += mib;
        return true;
    }

    void advance_snapshot() {
        const DiskPlan present = plan();
        if (!disk.running) {
            if (!present.wants_early_snapshot &&
                disk.log_bytes < std::max(usual_log_bytes, disk.snapshot_bytes / 2))
                return;
            ASSERT_GE(disk.free_bytes, free_bytes_for_snapshot(disk.state_bytes, disk.free_min))
                << "it is stuck";
            disk.running = {.bytes = disk.state_bytes, .free_bytes_at_start = disk.free_bytes};
            log_bytes_beside_snapshot = 0;
        }
        RunningSnapshot& running = *disk.running;
        running.written_bytes = std::min(running.bytes, running.written_bytes + snapshot_bytes_per_step);
        running.stored_bytes = running.written_bytes / compression;
        if (running.written_bytes < running.bytes) return;
        disk.snapshot_bytes = running.bytes;
        stored_snapshot_bytes = running.bytes / compression;
        disk.log_bytes = log_bytes_beside_snapshot;
        disk.running.reset();
        ++snapshots;
    }

    // Returns false at the first refusal.
    bool write(std::uint64_t bytes, bool grows) {
        for (const std::uint64_t before = refusals; bytes > 0 && !testing::Test::HasFailure();) {
            if (step(grows)) bytes -= mib;
            if (refusals > before) return false;
        }
        return true;
    }
};

ModelMember drawn_member(Random& random) {
    return {.snapshot_bytes_per_step = random.between(mib / 4, 16 * mib),
            .compression = random.chance(0.5) ? 1 : random.between(2, 20),
            .history_bytes_max = random.below(3) * 300 * mib};
}

TEST(DiskPlan, DeletingLeadsBackToWritesOnAnyDisk) {
    for (std::uint64_t seed = 1; seed <= 300 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        ModelMember member = drawn_member(random);
        member.capacity = random.between(150, 4000) * mib;
        for (int round = 0; round < 3; ++round) {
            while (member.write(mib, random.chance(0.4)) && !HasFailure()) {
            }
            EXPECT_GT(3 * member.disk.state_bytes, member.capacity - 2 * member.disk.free_min)
                << "refused too early";
            member.disk.state_bytes = member.disk.state_bytes / 2 / mib * mib;
            while (member.disk.running)
                member.advance_snapshot();
            EXPECT_TRUE(member.write(mib, true));
        }
    }
}

TEST(DiskPlan, TheManualsDiskTakesTenTimesTheState) {
    for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        ModelMember member = drawn_member(random);
        const std::uint64_t state = random.between(1, 2000) * mib;
        member.capacity = disk_bytes_for(state, usual_disk_free_min);
        EXPECT_TRUE(member.write(state, true));
        EXPECT_TRUE(member.write(10 * state, false));
        EXPECT_LT(member.snapshots, 100U);
    }
}

TEST(DiskPlan, SnapshotsCostNoHistoryOnTheManualsDisk) {
    ModelMember member{.snapshot_bytes_per_step = 8 * mib, .history_bytes_max = 200 * mib};
    member.capacity = disk_bytes_for(300 * mib, usual_disk_free_min) + member.history_bytes_max + 64 * mib;
    EXPECT_TRUE(member.write(300 * mib, true) && member.write(3000 * mib, false));
    EXPECT_EQ(member.history_dropped_early, 0U);
    EXPECT_EQ(member.disk.history_bytes, member.history_bytes_max);
}

TEST(DiskPlan, ARoomyDiskChangesNothing) {
    const DiskPlan plan =
        plan_disk({.free_bytes = 10'000 * mib,
                   .free_min = 64 * mib,
                   .state_bytes = 1000 * mib,
                   .log_bytes = 500 * mib,
                   .running = RunningSnapshot{.bytes = 1000 * mib, .free_bytes_at_start = 11'000 * mib}});
    EXPECT_TRUE(plan.keeps_spares);
    EXPECT_FALSE(plan.is_short || plan.wants_early_snapshot || plan.paces_log);
}

TEST(DiskPlan, SparesGoBeforeAnyHistory) {
    DiskState disk{.free_min = 64 * mib, .state_bytes = 1000 * mib};
    disk.free_bytes = plan_disk(disk).archive_leaves_free + disk.state_bytes;
    EXPECT_FALSE(plan_disk(disk).keeps_spares);
}

TEST(DiskPlan, ASmallHistoryStaysUntilTheDiskIsFull) {
    DiskState disk{.free_min = 64 * mib, .state_bytes = 1000 * mib, .history_bytes = mib};
    EXPECT_EQ(plan_disk(disk).history_leaves_free, disk.free_min);
    EXPECT_EQ(plan_disk(disk).set_aside_bytes, disk.state_bytes);
    disk.history_bytes = 100 * mib;
    EXPECT_GT(plan_disk(disk).history_leaves_free, disk.state_bytes + disk.free_min);
    EXPECT_EQ(plan_disk(disk).set_aside_bytes, 900 * mib);
}

TEST(DiskPlan, AMinimumOfZeroSetsNothingAside) {
    DiskState disk{.free_bytes = 100 * mib, .free_min = 0, .state_bytes = 1000 * mib};
    EXPECT_EQ(plan_disk(disk).set_aside_bytes, 0U);
    disk.free_min = 1;
    EXPECT_EQ(plan_disk(disk).set_aside_bytes, disk.state_bytes);
}

TEST(DiskPlan, TheHistoryYieldsBeforeTheArchive) {
    DiskState disk{.free_min = 64 * mib, .state_bytes = 1000 * mib, .history_bytes = 100 * mib};
    EXPECT_LT(plan_disk(disk).archive_leaves_free + disk.history_bytes, plan_disk(disk).history_leaves_free);
    disk.history_bytes = 0;
    EXPECT_GT(plan_disk(disk).archive_leaves_free, disk.state_bytes + disk.free_min);
}

// The history shrinks by whole files, and only after the log has grown.
TEST(DiskPlan, TheHistoryYieldsWellBeforeASnapshotWouldBreakTheMinimum) {
    for (const std::uint64_t state_bytes : {mib, 100 * mib, 1000 * mib}) {
        for (const std::uint64_t log_bytes : {mib, 100 * mib, 1000 * mib}) {
            for (const bool follows_snapshot : {false, true}) {
                const DiskState disk{.free_min = 64 * mib,
                                     .state_bytes = state_bytes,
                                     .log_bytes = log_bytes,
                                     .history_bytes = 100 * mib,
                                     .follows_snapshot = follows_snapshot};
                EXPECT_GE(plan_disk(disk).history_leaves_free, state_bytes + disk.free_min + 16 * mib)
                    << state_bytes << " " << log_bytes << " " << follows_snapshot;
            }
        }
    }
}

TEST(DiskPlan, WritesWaitForFilesThatAreBeingFreed) {
    DiskState disk{.free_bytes = 80 * mib,
                   .free_min = 64 * mib,
                   .state_bytes = 1000 * mib,
                   .follows_snapshot = true,
                   .freeing_bytes = 1000 * mib};
    EXPECT_EQ(plan_disk(disk).set_aside_bytes, 0U);
    EXPECT_TRUE(plan_disk(disk).paces_log);
    disk.free_bytes += std::exchange(disk.freeing_bytes, 0);
    EXPECT_FALSE(plan_disk(disk).paces_log);
}

TEST(DiskPlan, AFullDiskWithoutAGainTakesNoSnapshots) {
    DiskState disk{1050 * mib, 64 * mib, 1000 * mib, 1000 * mib, 31 * mib};
    EXPECT_FALSE(plan_disk(disk).wants_early_snapshot);
    disk.log_bytes = 32 * mib;
    EXPECT_TRUE(plan_disk(disk).wants_early_snapshot);
    disk.log_bytes = 0;
    disk.snapshot_bytes = 1100 * mib;
    EXPECT_TRUE(plan_disk(disk).wants_early_snapshot) << "the state has shrunk";
}

TEST(DiskPlan, OnlyAShortDiskRestartsASnapshotAndOnlyOfAMuchSmallerState) {
    DiskState disk{.free_bytes = 1050 * mib,
                   .free_min = 64 * mib,
                   .state_bytes = 500 * mib,
                   .running = RunningSnapshot{.bytes = 1000 * mib}};
    EXPECT_TRUE(plan_disk(disk).restarts_snapshot);
    disk.state_bytes = 850 * mib;
    EXPECT_FALSE(plan_disk(disk).restarts_snapshot);
    disk.state_bytes = 500 * mib;
    disk.free_bytes = 2000 * mib;
    EXPECT_FALSE(plan_disk(disk).restarts_snapshot);
}

TEST(DiskPlan, AnEarlySnapshotAwaitsTheSpaceThatIsBeingFreed) {
    DiskState disk{.free_bytes = 500 * mib,
                   .free_min = 64 * mib,
                   .state_bytes = 1000 * mib,
                   .log_bytes = 100 * mib,
                   .freeing_bytes = 550 * mib};
    EXPECT_TRUE(plan_disk(disk).is_short);
    EXPECT_FALSE(plan_disk(disk).wants_early_snapshot);
    disk.free_bytes += std::exchange(disk.freeing_bytes, 0);
    EXPECT_TRUE(plan_disk(disk).wants_early_snapshot);
}

TEST(DiskPlan, AnExportFitsWhereverTheStateMayGrow) {
    for (const std::uint64_t bytes : {mib, 100 * mib, 10'000 * mib}) {
        EXPECT_GT(free_bytes_for_export(bytes), bytes);
        EXPECT_LE(free_bytes_for_export(bytes), bytes + usual_disk_free_min);
    }
}

}  // namespace
}  // namespace kvbus
