// The release of history and saved replies at level_memory_limits, and defragmentation.
#include <gtest/gtest.h>

#include "base/random.h"
#include "machine/range_scan.h"
#include "unit/machine/recorded_image.h"
#include "unit/machine/support.h"

namespace kvbus::machine {
namespace {

using namespace std::chrono_literals;

class MachineMemory : public ::testing::Test {
  protected:
    MachineMemory() { machine.raise_level(level_memory_limits); }

    void entry(ClusterTime time) { entry(machine, time); }
    void entry(Machine& of, ClusterTime time) const {
        of.limit_history(history);
        of.limit_memory(memory);
        of.advance(time);
    }
    void write(int keys, std::size_t size, int rounds = 1) {
        for (int number = 0; number < keys * rounds; ++number)
            machine.apply(put("k" + std::to_string(number % keys), std::string(size, 'v')));
    }
    // As an idle leader. Returns the number of entries.
    int idle() {
        int entries = 0;
        for (; entries < 1000 && machine.next_release(history, memory) != ClusterTime::max(); ++entries)
            entry(machine.next_release(history, memory));
        return entries;
    }

    Machine machine;
    HistoryLimits history{.bytes_max = 1 << 20};
    MemoryLimits memory;
};

TEST_F(MachineMemory, OneLargeValueReleasesManySmallOnes) {
    entry(0s);
    write(100, 1, 200);
    for (int round = 0; round < 20; ++round) {
        write(1, 100'000);
        ASSERT_LE(machine.history_bytes(), history.bytes_max);
    }
    EXPECT_GT(machine.history_bytes(), history.bytes_max * 3 / 4);
}

TEST_F(MachineMemory, AnEarlierLevelKeepsItsOwnPace) {
    machine = Machine();
    machine.raise_level(level_access_control);
    entry(0s);
    write(100, 1, 200);
    write(1, 100'000, 20);
    EXPECT_GT(machine.history_bytes(), 2 * history.bytes_max);
    EXPECT_EQ(idle(), 0);
}

TEST_F(MachineMemory, ALargeDeleteIsReleasedInPartsWhileIdle) {
    entry(0s);
    write(10'000, 200);
    machine.apply(remove("k", "l"));
    EXPECT_TRUE(machine.has_release_backlog());
    EXPECT_EQ(idle(), 25) << "an entry releases 512 revisions, or 2,048 events of one revision";
    EXPECT_EQ(machine.memory_bytes(), 0U);
}

TEST_F(MachineMemory, LimitsOfAgeAndRevisionsApplyWhileIdle) {
    write(1, 10, 100);
    history.revisions_max = 10;
    EXPECT_EQ(idle(), 1);
    EXPECT_EQ(machine.compacted().value, machine.revision().value - 10);
    history.age_max = 16s;
    idle();
    EXPECT_EQ(machine.history_bytes(), 0U);
    EXPECT_EQ(machine.time(), 16s);
}

TEST_F(MachineMemory, YoungHistoryOutlastsTheLimitOfBytes) {
    memory.history_age_min = 10min;
    entry(0s);
    write(1, 100'000, 30);
    entry(1s);  // dates the writes, as an idle leader does
    entry(599s);
    EXPECT_FALSE(machine.compacted());
    idle();
    EXPECT_LE(machine.history_bytes(), history.bytes_max);
    EXPECT_LT(machine.time(), 11min);
}

TEST_F(MachineMemory, YoungHistoryYieldsToMemoryExceptForARest) {
    memory = {.history_age_min = 10min, .state_bytes_max = 2'000'000, .history_bytes_min = 250'000};
    entry(0s);
    write(1, 100'000, 30);
    EXPECT_EQ(machine.memory_bytes() / 100'000, 19U);
    write(30, 100'000, 2);
    EXPECT_EQ(machine.history_bytes() / 100'000, 2U);
}

TEST_F(MachineMemory, SavedRepliesAreBoundedAndNoRetryIsAppliedTwice) {
    memory.saved_replies_bytes_max = 150'000;
    entry(0s);
    write(1, 100'000);
    const std::string value(100'000, 'w');
    const auto swap = [&](std::uint64_t client) {
        return machine.apply(by(client, 1, 1, command(Put{.key = "k0", .value = value, .prev_kv = true})))
            .code;
    };
    EXPECT_EQ(swap(1), Code::ok);
    EXPECT_EQ(swap(2), Code::ok);
    EXPECT_GT(machine.memory_bytes(), 500'000U);
    EXPECT_EQ(swap(3), Code::overloaded);
    EXPECT_EQ(machine.apply(by(4, 1, 1, command(txn({}, {{Put{"small", "v"}}})))).code, Code::ok);
    entry(1s);
    EXPECT_EQ(swap(2), Code::ok) << "a client that retries keeps its reply";
    EXPECT_EQ(idle(), 1);
    const Revision before = machine.revision();
    EXPECT_EQ(swap(1), Code::outcome_unknown);
    EXPECT_EQ(swap(2), Code::ok);
    EXPECT_EQ(machine.revision(), before);
    EXPECT_EQ(swap(3), Code::ok);
    entry(11min);
    EXPECT_EQ(machine.saved_reply_bytes(), 0U);
}

TEST_F(MachineMemory, ReplicasAgreeWhateverTheySweepMoveOrRebuild) {
    history.bytes_max = 100'000;
    memory = {.history_age_min = 20s,
              .state_bytes_max = 600'000,
              .history_bytes_min = 10'000,
              .saved_replies_bytes_max = 20'000};
    const Limits small_parts{.keys_per_part = 4};
    Machine other(small_parts);
    other.raise_level(level_memory_limits);
    Random dice{1};
    std::uint64_t moved = 0;
    for (std::uint64_t step = 1; step <= 10'000; ++step) {
        const std::string key = std::to_string(dice.below(100)), end = key + "~";
        const std::string value(dice.below(std::uint64_t{1} << dice.below(18)), static_cast<char>(step));
        Command next = command(Put{.key = key, .value = value, .prev_kv = dice.chance(0.3)});
        if (dice.chance(0.1)) next = command(txn({}, {{Delete{key, end}}, {Put{"z", value}}}));
        if (dice.chance(0.01))
            next =
                command(Compact{Revision{dice.between(machine.compacted().value, machine.revision().value)}});
        next = by(1 + dice.below(50), step, step, next);
        for (Machine* each : {&machine, &other})
            entry(*each, static_cast<std::int64_t>(step) * 100ms);
        ASSERT_EQ(other.apply(next), machine.apply(next));
        ASSERT_EQ(other.replica_hash(), machine.replica_hash());
        ASSERT_EQ(other.memory_bytes(), machine.memory_bytes());
        moved += other.hole_bytes();
        other.defragment(other.hole_bytes());
        ASSERT_EQ(other.hole_bytes(), 0U);
        if (step % 200 != 0) continue;
        ASSERT_EQ(everything(other), everything(machine));
        ASSERT_EQ(events_from(other, 1), events_from(machine, 1));
        RecordedImage image;
        const ImageHeader header = other.begin_image(image);
        ASSERT_TRUE(other.continue_image(SIZE_MAX));
        other = std::move(*image.build(small_parts, header));
    }
    EXPECT_GT(moved, 10'000'000U);
}

}  // namespace

}  // namespace kvbus::machine
