// The history on disk against a model, through compactions, restarts, power cuts, catch-ups and damage.
#include <fcntl.h>

#include "machine/past_ttl.h"
#include "storage/history/age_guard.h"
#include "storage/history_member.h"
#include "system/harness/noise.h"

namespace kvbus::storage::history_testing {
namespace {

TEST(DiskHistory, HasNoGapAfterCompactionsAndStops) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        SCOPED_TRACE(seed);
        Member member(seed);
        for (int step = 0; step < 400; ++step) {
            member.write();
            member.turn(milliseconds(member.random.below(400)));
            if (member.random.chance(0.1)) member.compact();
            if (!member.random.chance(0.02)) continue;
            member.record_all();
            ASSERT_TRUE(member.store->files.close());
            member.start();
        }
        member.record_all();
        EXPECT_EQ(member.read_and_compare(Revision{2}, member.machine.revision()), 0U);
        member.compare_times();
        EXPECT_GT(member.known_times, 15);
    }
}

TEST(DiskHistory, EqualsTheModelOrNamesItsGap) {
    std::uint64_t missing = 0, revisions = 0;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        SCOPED_TRACE(seed);
        Member member(seed);
        Random& random = member.random;
        for (int step = 0; step < 400; ++step) {
            member.write();
            member.turn(milliseconds(random.below(2000)));
            if (random.chance(0.03)) member.compact();
            if (random.chance(0.02)) member.store->is_stalled = random.chance(0.3);
            if (random.chance(0.01)) member.cut_power();
            if (random.chance(0.01)) member.store->bounds.bytes_max = random.between(20'000, 200'000);
            if (const auto& files = member.store->files.files(); !files.empty() && random.chance(0.005))
                member.flip_bit_in(member.store->files.path_of(files[random.below(files.size())]));
            if (random.chance(0.005)) {  // A snapshot skips changes.
                member.machine.retain_unrecorded_events_from(machine::EventPosition::none());
                for (int skipped = 0; skipped < 20; ++skipped)
                    member.write();
                member.compact();
                member.recorder->note_time(member.now, member.machine.revision(), false);
            }
            if (random.chance(0.02))
                (void)member.read_and_compare(Revision{random.between(2, 400)}, member.machine.revision());
        }
        member.record_all();
        missing += member.read_and_compare(Revision{2}, member.machine.revision());
        revisions += member.machine.revision().value;
        member.compare_times();
    }
    EXPECT_GT(missing, 0U);
    EXPECT_LT(missing, revisions / 2);
}

TEST(DiskHistory, KeepsUpWithManyWritesInEachIteration) {
    constexpr std::uint64_t writes_per_iteration = 2000;
    Member member(1);
    const std::string value(256, 'v');
    for (Instant now{}; now < Instant{} + 2s; now += 100ms) {
        for (std::uint64_t count = 0; count < writes_per_iteration; ++count)
            (void)member.machine.apply(machine::without_session(machine::Put{.key = "k", .value = value}));
        member.recorder->turn(now, member.machine);
    }
    EXPECT_GT(member.recorder->submitted().revision.value,
              member.machine.revision().value - writes_per_iteration);
}

// At 30 writes a second, 60 objects take turns. Their values do not compress, except against their versions.
std::uint64_t bytes_per_change(std::uint64_t history_bytes_max, std::uint64_t block_bytes_max) {
    constexpr std::uint64_t changes = 600, objects = 60;
    Member member(1);
    member.store->bounds.bytes_max = history_bytes_max;
    member.recorder.emplace(*member.store, std::vector<std::string>{}, member.machine, block_bytes_max);
    for (std::uint64_t change = 0; change < changes; ++change) {
        const std::string key = std::to_string(change % objects);
        const std::string value = harness::noise(10'000, change % objects) + std::to_string(change);
        (void)member.machine.apply(machine::without_session(machine::Put{.key = key, .value = value}));
        member.turn(33ms);
    }
    member.record_all();
    return member.store->bytes() / changes;
}

TEST(DiskHistory, StoresAnObjectOnceInEachBlock) {
    EXPECT_LT(bytes_per_change(2ULL << 30, node::MemoryBudget{}.history_block), 4'500U);
}

TEST(DiskHistory, HasSmallBlocksWithLittleMemoryOrDisk) {
    constexpr std::uint64_t total = 128 << 20;
    const node::MemoryBudget small = node::divide_memory(total, node::default_quota(total), 1 << 20);
    EXPECT_GT(bytes_per_change(2ULL << 30, small.history_block), 9'000U);
    EXPECT_GT(bytes_per_change(16 << 20, node::MemoryBudget{}.history_block), 9'000U);
}

TEST(DiskHistory, ExpiredChangesAreNotRecordedAgain) {
    Member member(1);
    for (int step = 0; step < 20; ++step)
        member.write();
    member.record_all();
    ASSERT_TRUE(member.store->files.trim(member.store->bounds, member.clock + 1001h));
    member.start();
    member.record_all();
    EXPECT_EQ(member.store->files.bytes(), 0U);
}

TEST(DiskHistory, TakesNoDamagedValue) {
    Member member(1);
    (void)member.machine.apply(machine::without_session(machine::Put{.key = "k", .value = "value"}));
    const_cast<char&>(member.machine.range({.key = "k"}).records.front().value.front()) ^= 1;
    member.recorder->flush(member.machine);
    EXPECT_TRUE(member.machine.damage());
    EXPECT_EQ(member.store->files.bytes(), 0U);
}

// Without it, undo would make a key permanent that was to expire.
TEST(DiskHistory, NotesWhetherAReplacedOrDeletedValueHadATtl) {
    for (const milliseconds ttl : {0ms, 60'000ms}) {
        for (const machine::Change& change :
             {machine::Change{machine::Put{.key = "k", .value = "new"}},
              machine::Change{machine::Put{.key = "k", .value = "new", .ttl = 1h}},
              machine::Change{machine::Delete{.key = "k"}}}) {
            Member member(1);
            // No other key has a TTL, so a plain put removes the last one.
            (void)member.machine.apply(machine::without_session(machine::Put{.key = "other"}));
            (void)member.machine.apply(
                machine::without_session(machine::Put{.key = "k", .value = "old", .ttl = ttl}));
            (void)member.machine.apply(machine::without_session(change));
            member.record_all();
            const wire::DiskHistoryReply reply = member.store->reader.changes(
                {.key = "k", .from = Revision{4}, .last = Revision{4}, .prev_kv = true});
            const KeyValue previous = reply.events.at(0).previous.value_or(KeyValue{});
            EXPECT_EQ(previous.value, "old");
            EXPECT_EQ(previous.ttl == machine::ttl_ended, ttl > 0ms);
        }
    }
}

TEST(DiskHistory, ABlockThatAPowerCutHasTornIsRecordedAgain) {
    enum class Part : std::uint8_t { head, index, values };
    for (const Part part : {Part::head, Part::index, Part::values}) {
        Member member(1);
        for (int step = 0; step < 20; ++step)
            member.write();
        member.record_all();
        const std::filesystem::path path = member.store->files.path_of(member.store->files.files().back());
        const Result<File> file = File::open(path, O_RDWR);
        const Result<BlockHead> head = read_block_head(*file, 0);
        const std::uint64_t offset =
            part == Part::head ? 0 : (part == Part::index ? head->index : head->values).offset;
        ASSERT_TRUE(file->write("torn", offset));
        member.start();
        member.record_all();
        EXPECT_EQ(member.read_and_compare(Revision{2}, member.machine.revision()), 0U) << offset;
    }
}

TEST(DiskHistory, NotesAStepOfTheClock) {
    Member member(1);
    for (const milliseconds step : {0ms, 1900ms, 600'000ms, 0ms, -60'000ms}) {
        member.clock += step;
        EXPECT_EQ(member.recorder->step_since(member.now), step == 1900ms ? 0ms : step);
        (void)member.machine.apply(machine::without_session(machine::Put{.key = "k", .value = "v"}));
        member.turn(1s);
    }
    member.record_all();
    std::vector<milliseconds> steps;
    for (const wire::TimeSpan& span : member.store->reader.times_from(Revision{2}))
        steps.push_back(span.step);
    EXPECT_THAT(steps, testing::ElementsAre(0ms, 0ms, 600'000ms, 0ms, -60'000ms));
}

TEST(DiskHistory, TimesInTheFutureHideNoLaterOnesAndExpire) {
    Member member(1);
    for (const milliseconds step : {0h, 10'000h, -10'000h, 0h, 0h}) {
        member.clock += step;
        (void)member.machine.apply(machine::without_session(machine::Put{.key = "k", .value = "v"}));
        member.store->bounds.age_max = 100'000h;
        member.turn(10s);
        member.record_all();
    }
    const std::vector<wire::TimeSpan> around =
        member.store->reader.times_around(member.clock - 25s, member.clock);
    ASSERT_EQ(around.size(), 2U);
    EXPECT_EQ(around[0].last, Revision{5});
    ASSERT_TRUE(member.store->files.trim({.age_max = 1h, .bytes_max = 1 << 20}, member.clock + 2h));
    EXPECT_EQ(member.store->files.bytes(), 0U);
}

TEST(AgeGuard, WaitsOnlyAfterAJump) {
    constexpr Duration week = 168h;
    AgeGuard guard;
    const Instant start{1000h};
    EXPECT_EQ(guard.wait(start, 5s, week), Duration{});
    EXPECT_EQ(guard.wait(start, 2h, week), 2h);
    EXPECT_EQ(guard.wait(start + 1h, 3h, week), 1h);
    EXPECT_EQ(guard.wait(start + 2h, 4h, week), Duration{});
    EXPECT_EQ(guard.wait(start + 3h, -1h, week), Duration{});
    EXPECT_EQ(guard.wait(start + 4h, 10'000'000h, week), 24h);
    EXPECT_EQ(guard.wait(start + 28h, 10'000'000h, week), Duration{});
}

}  // namespace
}  // namespace kvbus::storage::history_testing
