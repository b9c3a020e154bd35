// When the recorder submits blocks, and which times and gaps they have. tests/storage checks their changes.
#include <gmock/gmock.h>

#include "machine/migration/step.h"
#include "node/history/recorder.h"
#include "unit/node/scripted_history.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class Recording : public ::testing::Test {
  protected:
    using Ranges = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

    void apply(machine::Change change) { (void)machine.apply(machine::without_session(std::move(change))); }
    void write(bool has_caught_up = true, std::size_t bytes = 1) {
        apply(machine::Put{.key = "k" + std::to_string(machine.revision().value),
                           .value = std::string(bytes, 'v')});
        recorder->note_time(now, machine.revision(), has_caught_up);
    }
    void pass(std::chrono::milliseconds time) {
        now += time;
        store.time += time;
    }
    void turn(bool pauses = false) {
        for (int turns = 0; turns == 0 || (recorder->deadline() <= now && turns < 100); ++turns)
            recorder->turn(now, machine, pauses);
    }
    void restart() { recorder.emplace(store, std::vector<std::string>{}, machine, 0); }

    [[nodiscard]] Ranges blocks() const {
        Ranges all;
        for (const wire::HistoryBlock& block : store.blocks)
            all.emplace_back(block.first.revision.value, block.end.revision.value);
        return all;
    }
    [[nodiscard]] Ranges spans() const {
        Ranges all;
        for (const wire::HistoryBlock& block : store.blocks)
            for (const wire::TimeSpan& span : block.preamble.times)
                all.emplace_back(span.first.value, span.last.value);
        return all;
    }

    ScriptedHistory store;
    machine::Machine machine{machine::Limits{}};
    std::optional<HistoryRecorder> recorder{std::in_place, store, std::vector<std::string>{}, machine, 0};
    Instant now{1h};
};

TEST_F(Recording, AChangeWaitsFiveSecondsForItsBlock) {
    turn();
    EXPECT_EQ(recorder->deadline(), never);
    write();
    turn();
    EXPECT_EQ(recorder->deadline(), now + 5s);
    pass(4999ms);
    write();
    turn();
    EXPECT_EQ(blocks(), Ranges{});
    pass(1ms);
    turn();
    EXPECT_EQ(blocks(), (Ranges{{2, 4}}));
    EXPECT_EQ(recorder->deadline(), never);
}

TEST_F(Recording, AFullBlockDoesNotWaitAndATurnCopiesLittle) {
    for (int count = 0; count < 12; ++count)
        write(true, 64 << 10);
    recorder->turn(now, machine);
    EXPECT_EQ(blocks(), Ranges{});
    turn();
    EXPECT_EQ(blocks(), (Ranges{{2, 10}}));
    pass(5s);
    turn();
    EXPECT_EQ(spans(), (Ranges{{2, 9}, {10, 13}}));
}

TEST_F(Recording, ASpanOfTimeIsShortAndHasOnlyRevisionsThatWereAppliedInTime) {
    for (const auto pause : {0ms, 50ms, 50ms, 1ms, -1ms}) {
        pass(pause);
        write();
    }
    write(false);
    write();
    recorder->flush(machine);
    EXPECT_EQ(spans(), (Ranges{{2, 4}, {5, 5}, {6, 6}, {8, 8}}));
    const wire::TimeSpan first = store.blocks.at(0).preamble.times.at(0);
    EXPECT_EQ(first.end - first.begin, 100ms);
}

TEST_F(Recording, OnlyTheFirstPartOfADividedSpanHasTheStepOfTheClock) {
    write();
    store.time += 1h;
    for (int count = 0; count < 12; ++count)
        write(true, 64 << 10);
    turn();
    pass(5s);
    turn();
    EXPECT_EQ(store.blocks.at(0).preamble.times.at(1).step, 1h);
    EXPECT_EQ(store.blocks.at(1).preamble.times.at(0).step, 0h);
}

TEST_F(Recording, ItBeginsWhereTheStoreEndsOrElseAfterTheCompaction) {
    for (int count = 0; count < 5; ++count)
        write();
    apply(machine::Compact{Revision{3}});
    restart();
    EXPECT_EQ(recorder->submitted().revision, Revision{4});
    store.end = Revision{6};
    restart();
    EXPECT_EQ(recorder->submitted().revision, Revision{6});
}

TEST_F(Recording, AStalledDiskKeepsCompactedChangesForASecond) {
    for (const auto stall : {900ms, 1100ms}) {
        const std::uint64_t first = machine.revision().value + 1;
        store.blocks.clear();
        store.is_full = true;
        for (int count = 0; count < 3; ++count)
            write();
        turn();
        EXPECT_EQ(recorder->deadline(), now + 50ms);
        pass(stall);
        turn();
        recorder->flush(machine);
        EXPECT_EQ(blocks(), Ranges{});
        apply(machine::Compact{machine.revision()});
        for (int count = 0; count < 10; ++count)
            machine.sweep();
        store.is_full = false;
        recorder->flush(machine);
        EXPECT_EQ(blocks().front().first == first, stall < 1s);
        pass(5s);
        turn();
    }
}

TEST_F(Recording, SkippedChangesAndTheirTimesAreNeverSubmitted) {
    write();
    turn();
    recorder->skip_all(machine);
    pass(1s);
    write();
    recorder->flush(machine);
    EXPECT_EQ(blocks(), (Ranges{{3, 4}}));
    EXPECT_EQ(spans(), (Ranges{{3, 3}}));
}

TEST_F(Recording, APauseCompletesOnlyTheRevisionThatHasBegun) {
    for (int count = 0; count < 12; ++count)
        write(true, 64 << 10);
    turn();
    recorder->flush(machine);
    apply(machine::Delete{.key = "k", .range_end = "l"});
    write();
    recorder->flush(machine);
    ASSERT_NE(recorder->submitted().offset, 0U);
    pass(50ms);
    turn(true);
    EXPECT_EQ(recorder->submitted(), machine::EventPosition{machine.revision()});
}

}  // namespace
}  // namespace kvbus::node::testing
