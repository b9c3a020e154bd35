// The rules of the history's directory, of its reader and of its thread, on blocks that the tests compose.
#include "base/clock.h"
#include "base/poll_set.h"
#include "storage/history/history_thread.h"
#include "storage/history_member.h"

namespace kvbus::storage::history_testing {
namespace {

using Ranges = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

// Each revision puts the key "k". With a time, all of them have it.
wire::HistoryBlock block_of(std::uint64_t first, std::uint64_t end, milliseconds time = {}) {
    wire::HistoryBlock block{.first = {Revision{first}}, .end = {Revision{end}}};
    for (Revision revision{first}; revision.value < end; ++revision.value)
        block.add(
            {.is_put = true, .record = {.key = "k", .value = "v", .mod_revision = revision, .version = 1}}, 0,
            {});
    if (time.count() != 0) block.preamble.times = {{Revision{first}, Revision{end - 1}, time, time}};
    return block;
}

class HistoryDirectory : public testing::Test {
  protected:
    void append(const wire::HistoryBlock& block) {
        ASSERT_TRUE(files.append(block, encode_block(block, compressor), bounds, now));
    }
    void add_file(std::uint64_t first, std::uint64_t end) {
        append(block_of(first, end, now));
        ASSERT_TRUE(files.close());
    }
    Result<void> insert(std::uint64_t first, std::uint64_t end) {
        std::ofstream(dir.path() / "copy.part") << "bytes";
        return files.insert({Revision{first}, Revision{end}, now, now, 5}, dir.path() / "copy.part");
    }
    static Ranges ranges_of(const HistoryFiles& history) {
        Ranges all;
        for (const HistoryFile& file : history.files())
            all.emplace_back(file.first.value, file.end.value);
        return all;
    }
    [[nodiscard]] Ranges ranges() const { return ranges_of(files); }
    [[nodiscard]] HistoryFiles reopened() const { return std::move(*HistoryFiles::open(dir.path())); }

    TempDir dir;
    HistoryFiles files = reopened();
    HistoryReader reader{files};
    Compressor compressor;
    HistoryBounds bounds{.age_max = 32h, .bytes_max = 32 << 20};
    milliseconds now = 1000h;
};

TEST_F(HistoryDirectory, AFileHasAThirtySecondOfEachBound) {
    append(block_of(2, 3, now));
    append(block_of(3, 4, now += 59min));
    append(block_of(4, 5, now += 1min));
    bounds.bytes_max = 32 * (files.files().back().bytes + 1);
    append(block_of(5, 6, now));
    append(block_of(6, 7, now));
    EXPECT_EQ(ranges(), (Ranges{{2, 4}, {4, 6}, {6, 7}}));
    EXPECT_EQ((HistoryBounds{.bytes_max = 1ULL << 40}.file_bytes_max()), 16U << 20);
}

TEST_F(HistoryDirectory, AFileEndsAtAGapAtALossOfTimesAndAtAClockThatIsSetBack) {
    append(block_of(2, 3, now));
    append(block_of(4, 5, now));
    append(block_of(5, 6));
    append(block_of(6, 7));
    append(block_of(7, 8, now));
    append(block_of(8, 9, now -= 1min));
    append(block_of(9, 10, now -= 1s));
    EXPECT_EQ(ranges(), (Ranges{{2, 3}, {4, 5}, {5, 9}, {9, 10}}));
}

TEST_F(HistoryDirectory, AFileEndsOnlyBetweenRevisionsAndBeginsWithAWholeOne) {
    bounds.bytes_max = 32;
    append({.first = {Revision{2}}, .end = {Revision{2}, 5}});
    append({.first = {Revision{2}, 5}, .end = {Revision{3}}});
    append({.first = {Revision{5}, 1}, .end = {Revision{6}}});
    append({.first = {Revision{7}, 1}, .end = {Revision{9}}});
    EXPECT_EQ(ranges(), (Ranges{{2, 3}, {8, 9}}));
}

TEST_F(HistoryDirectory, TheOldestFilesGoAtEachBoundAndOnlyALackOfSpaceIsEarly) {
    for (std::uint64_t first = 2; first < 7; ++first, now += 1h)
        add_file(first, first + 1);
    bounds.age_max = 5h;
    bounds.bytes_max = files.bytes();
    EXPECT_EQ(files.trim(bounds, now)->bytes, 0U);
    EXPECT_EQ(ranges().size(), 5U);
    EXPECT_EQ(files.trim(bounds, now + 1ms)->bytes, 0U);
    EXPECT_EQ(files.first_wanted(), Revision{3});
    bounds.bytes_max = files.bytes() - 1;
    EXPECT_EQ(files.trim(bounds, now)->bytes, 0U);
    EXPECT_EQ(files.first_wanted(), Revision{4});

    const std::uint64_t bytes = files.bytes();
    bounds.disk_free_min = UINT64_MAX;
    const EarlyLoss early = *files.trim(bounds, now);
    EXPECT_EQ(early.bytes, bytes);
    EXPECT_EQ(early.end, Revision{7});
    EXPECT_EQ(ranges_of(reopened()), (Ranges{{7, 7}}));
}

TEST_F(HistoryDirectory, ACopyReplacesOrNarrowsFilesButCutsNoEnd) {
    for (const std::uint64_t first : {2, 5, 8, 11})
        add_file(first, first + 3);
    EXPECT_FALSE(insert(4, 6));
    ASSERT_TRUE(insert(5, 9));
    EXPECT_EQ(ranges(), (Ranges{{2, 5}, {5, 9}, {9, 11}, {11, 14}}));
    append(block_of(14, 16, now));
    ASSERT_TRUE(insert(14, 16));
    append(block_of(16, 17, now));
    EXPECT_EQ(ranges_of(reopened()), (Ranges{{2, 5}, {5, 9}, {9, 11}, {11, 14}, {14, 16}, {16, 17}}));
    EXPECT_EQ(files.file_with(Revision{9})->first, Revision{9});
    EXPECT_EQ(files.file_with(Revision{1}), nullptr);
    EXPECT_EQ(files.file_with(Revision{17}), nullptr);
}

TEST_F(HistoryDirectory, AStartKeepsTheMarkAndRemovesOnlyUnfinishedFiles) {
    add_file(2, 5);
    ASSERT_TRUE(files.set_mark({3, Revision{4}}));
    const std::string copy = files.files().front().name() + ".bak";
    for (const std::string& name : {std::string("erasure.part"), copy})
        std::ofstream(dir.path() / name) << "a value";
    const HistoryFiles again = reopened();
    EXPECT_TRUE(again.mark() == (ErasureMark{3, Revision{4}}));
    EXPECT_EQ(again.first_wanted(), Revision{4});
    EXPECT_EQ(ranges_of(again), (Ranges{{2, 5}}));
    EXPECT_FALSE(std::filesystem::exists(dir.path() / "erasure.part"));
    EXPECT_TRUE(std::filesystem::exists(dir.path() / copy));
}

TEST_F(HistoryDirectory, AFileThatACrashLeftOpenGetsTheNameThatAStopGivesIt) {
    append(block_of(2, 4, now));
    append(block_of(4, 6, now += 30min));
    const HistoryFile recovered = reopened().files().at(0);
    EXPECT_EQ(recovered.name(), (HistoryFile{Revision{2}, Revision{6}, now - 30min, now}.name()));
}

TEST_F(HistoryDirectory, ABlockThatArrivesAfterAnErasureLacksExactlyTheErasedChanges) {
    HistoryEraser eraser(files, compressor);
    machine::Erasures erasures;
    ASSERT_TRUE(erasures.add(std::array{machine::ErasedKeys{"k"}}, Revision{5}));
    eraser.begin(erasures);
    for (const std::uint64_t first : {4, 5, 6})
        EXPECT_EQ(eraser.without_erased(block_of(first, 8))->values, "vv") << first;
}

TEST_F(HistoryDirectory, AReadDoesBoundedWorkAndAGapEndsWithTheRequest) {
    for (std::uint64_t first = 10; first < 310; ++first)
        append(block_of(first, first + 1, now));
    const auto read = [&](std::uint64_t from, std::uint64_t last) {
        const wire::DiskHistoryReply reply =
            reader.changes({.key = "k", .from = Revision{from}, .last = Revision{last}});
        return std::tuple(reply.is_gap, reply.next.value, reply.events.size());
    };
    EXPECT_EQ(read(2, 400), std::tuple(true, 10U, 0U));
    EXPECT_EQ(read(2, 5), std::tuple(true, 6U, 0U));
    EXPECT_EQ(read(10, 400), std::tuple(false, 266U, 256U));
    EXPECT_EQ(read(300, 400), std::tuple(false, 310U, 10U));
    EXPECT_EQ(read(310, 400), std::tuple(true, 401U, 0U));
}

TEST_F(HistoryDirectory, TimesEndWhereOneIsMissing) {
    append(block_of(2, 4, now));
    append(block_of(4, 6, now += 1s));
    append(block_of(6, 8));
    append(block_of(8, 9, now += 1s));
    EXPECT_EQ(reader.times_from(Revision{3}).size(), 2U);
    EXPECT_EQ(reader.times_from(Revision{4}).size(), 1U);
    EXPECT_EQ(reader.times_from(Revision{7}).size(), 0U);
    EXPECT_TRUE(reader.has_times(Revision{5}, Revision{8}));
    EXPECT_FALSE(reader.has_times(Revision{6}, Revision{8}));
    EXPECT_TRUE(reader.has_times(Revision{6}, Revision{9}));
    EXPECT_EQ(reader.first_timed(files.files().back()), Revision{8});
    const auto around = [&](milliseconds age) {
        std::vector<std::uint64_t> firsts;
        for (const wire::TimeSpan& span : reader.times_around(now - age, now))
            firsts.push_back(span.first.value);
        return firsts;
    };
    EXPECT_THAT(around(2001ms), testing::IsEmpty());
    EXPECT_THAT(around(2000ms), testing::ElementsAre(2, 4));
    EXPECT_THAT(around(1000ms), testing::ElementsAre(4, 8));
    EXPECT_THAT(around(0ms), testing::ElementsAre(8));
}

TEST(HistoryFilters, EachLeavesOutItsChanges) {
    Member member(1);
    for (const machine::Change& change : std::initializer_list<machine::Change>{
             machine::Put{"a/one", "1"}, machine::Put{"b/two", "2"}, machine::Put{"a/one", "3"},
             machine::Delete{.key = "b/two"}, machine::Put{"a/one", "4"}, machine::Put{"b/two", "5"}})
        (void)member.machine.apply(machine::without_session(change));
    member.record_all();
    const auto read = [&](wire::DiskHistoryRequest request) {
        request.key = "a";
        if (request.range_end.empty()) request.range_end = "z";
        request.from = Revision{2};
        request.last = Revision{7};
        std::string text;
        for (const WatchEvent& event : member.store->reader.changes(request).events)
            text += std::to_string(event.kv.mod_revision.value) + "=" + event.kv.value +
                    (event.previous ? "<" + event.previous->value : "") + " ";
        return text;
    };
    EXPECT_EQ(read({}), "2=1 3=2 4=3 5= 6=4 7=5 ");
    EXPECT_EQ(read({.range_end = "b", .prev_kv = true}), "2=1 4=3<1 6=4<3 ");
    EXPECT_EQ(read({.range_end = "b", .prev_kv = true, .keys_only = true}), "2= 4=< 6=< ");
    EXPECT_EQ(read({.no_put = true}), "5= ");
    EXPECT_EQ(read({.replaced_as_of = Revision{3}}), "4=<1 5=<2 ");
    EXPECT_EQ(read({.replaced_as_of = Revision{4}}), "5=<2 6=<3 ");
    EXPECT_EQ(read({.key_part = "tw"}), "3=2 5= 7=5 ");
    EXPECT_EQ(read({.skipped_prefixes = {"one", "b/"}}), "2=1 4=3 6=4 ");
}

class HistoryOnItsThread : public testing::Test {
  protected:
    node::HistoryAnswer answer_to(node::HistoryQuery query) {
        thread.ask(std::move(query));
        for (;;) {
            thread.answered().clear();
            if (std::vector<node::HistoryAnswer> answers = thread.take_answers(); !answers.empty())
                return std::move(answers.front());
            PollSet polled;
            polled.add(thread.answered().fd());
            polled.wait(1min);
        }
    }
    HistoryFigures figures_after(wire::HistoryBlock block) {
        thread.append(std::move(block));
        (void)answer_to(node::SyncFiles{});
        return thread.figures();
    }

    TempDir dir;
    const milliseconds now = time_of_day();
    HistoryThread thread{std::move(*HistoryFiles::open(dir.path())), {.age_max = 100h, .bytes_max = 1 << 30}};
};

TEST_F(HistoryOnItsThread, ItsReachEndsAtTheNewestGapAndEachGapOrMissingTimeIsALoss) {
    EXPECT_EQ(figures_after(block_of(2, 4, now - 3s)).first, Revision{2});
    const std::uint64_t losses = thread.losses();
    EXPECT_EQ(figures_after(block_of(4, 5, now)).first_time, now - 3s);
    EXPECT_EQ(thread.losses(), losses);
    EXPECT_EQ(figures_after(block_of(5, 6)).first, Revision{2});
    EXPECT_EQ(thread.losses(), losses + 1);
    EXPECT_EQ(figures_after(block_of(8, 8)).first, Revision{});
    EXPECT_EQ(thread.losses(), losses + 2);
    const auto missing = std::get<std::vector<wire::MissingHistory>>(*answer_to(node::FindMissing{}));
    using enum wire::MissingHistory::Kind;
    EXPECT_TRUE(missing == (std::vector<wire::MissingHistory>{{gap, Revision{6}, Revision{8}},
                                                              {untimed, Revision{5}, Revision{6}}}));
    EXPECT_EQ(figures_after(block_of(8, 9, now)).first, Revision{8});
    EXPECT_EQ(thread.losses(), losses + 3);
}

TEST_F(HistoryOnItsThread, OnlyAnUrgentNeedForSpaceTrimsAtOnce) {
    EXPECT_GT(figures_after(block_of(2, 4, now)).bytes, 0U);
    thread.leave_free(UINT64_MAX, true);
    (void)answer_to(node::SyncFiles{});
    EXPECT_EQ(thread.bytes(), 0U);
    EXPECT_EQ(figures_after(block_of(4, 5, now)).bytes, 0U);
    thread.leave_free(0, false);
    EXPECT_EQ(figures_after(block_of(5, 6, now)).first, Revision{5});
}

TEST_F(HistoryOnItsThread, AnErasureCountsAsUnfinishedFromTheMomentThatItIsKnown) {
    EXPECT_EQ(thread.files_to_erase(0), 0U);
    EXPECT_EQ(thread.files_to_erase(1), 1U);
    figures_after(block_of(2, 4, now));
    EXPECT_TRUE(answer_to(node::EraseBefore{Revision{6}}));
    EXPECT_EQ(thread.bytes(), 0U);
    EXPECT_THAT(std::get<std::vector<wire::MissingHistory>>(*answer_to(node::FindMissing{})),
                testing::IsEmpty());
}

}  // namespace
}  // namespace kvbus::storage::history_testing
