// What only the format of level 5 has: stamped sectors, recycled segments, runs, snapshots in tables, and the
// upgrade. The other tests of the store run in both formats (CMakeLists.txt).

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/file_system.h>

#include "base/random.h"
#include "storage/snapshot_support.h"
#include "storage/space/reserve.h"
#include "storage/support.h"
#include "storage/wal/file_system.h"
#include "storage/wal/log_file.h"
#include "storage/wal/sectors.h"
#include "storage/wal/segments.h"
#include "storage/wal/torn_end.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

std::string sealed(std::uint64_t segment, std::string content) {
    const std::size_t used = content.size();
    content.resize(sector_bytes, 'o');
    SectorStamp(segment).seal(content.data(), used);
    return content;
}

std::string unsealed(std::uint64_t segment, std::string sectors) {
    const auto size = SectorStamp(segment).unseal(sectors);
    return size ? sectors.substr(0, *size) : "damaged";
}

TEST(Sectors, OfAnEarlierSegmentWereNeverWritten) {
    const std::string full(sector_content_bytes, 'a'), hole(sector_content_bytes, '\0');
    EXPECT_EQ(unsealed(9, sealed(9, full) + sealed(9, "b") + sealed(5, full)), full + "b");
    EXPECT_EQ(unsealed(9, sealed(9, "a") + sealed(5, full) + sealed(9, "b")),
              "a" + hole.substr(1) + hole + "b");
    for (std::uint64_t segment = 2; segment < 10'000; ++segment)
        ASSERT_EQ(unsealed(segment, sealed(segment / 2, full) + std::string(sector_bytes, '\0')), "");
}

TEST(Sectors, EachFlippedBitOfATrailerIsDamage) {
    for (std::size_t bit = 8 * sector_content_bytes; bit < 8 * sector_bytes; ++bit) {
        std::string sector = sealed(9, "content");
        sector[bit / 8] = static_cast<char>(sector[bit / 8] ^ (1 << bit % 8));
        EXPECT_EQ(unsealed(9, sector), "damaged") << bit;
    }
}

TEST(Sectors, TheTrailerStaysWhatItIs) {
    EXPECT_EQ(sealed(9, "content").substr(sector_content_bytes),
              std::string("\x00\x00\x09\x3c\xb8\xa3\x80\x07", 8));
}

TEST(Sectors, TheSizeOfASegmentIsThatOfItsContent) {
    const TempDir dir;
    const fs::path segment = dir.path() / "000009.wal";
    for (const std::size_t size : {0, 1, 503, 504, 505, 1008, 70'000}) {
        set_bytes(segment, std::string(size, '\0'));
        fs::resize_file(segment, 100'000);
        EXPECT_EQ(*LogFile::open(segment)->content_size(), size);
    }
}

TEST(Segments, TheNextOneTakesTheBufferOfOneThatRocksDbHasClosed) {
    const TempDir dir;
    Reserve reserve(dir.path(), 0);
    Segments segments(dir.path());
    segments.enable(reserve);
    const std::string content(100, 'c');
    std::unique_ptr<rocksdb::FSWritableFile> first;
    const auto files = with_segments(rocksdb::FileSystem::Default(), segments);
    ASSERT_TRUE(files->NewWritableFile(dir.path() / "000001.log", {}, &first, nullptr).ok());
    ASSERT_TRUE(first->Append(content, {}, nullptr).ok());
    first.reset();
    auto second = segments.begin(2);
    ASSERT_TRUE(second.ok()) << second.error().message;
    const auto buffer = std::move(*second).take_buffer();
    EXPECT_EQ(std::string_view(buffer->data(), content.size()), content);
}

// A store, and what it must hold.
class WalTest : public testing::Test {
  protected:
    WalTest() { reopen(); }

    void reopen() {
        opened_.reset();
        auto opened = open_store(dir_.data());
        ASSERT_TRUE(opened.ok()) << opened.error().message;
        opened_ = std::make_unique<LogStore::Opened>(std::move(*opened));
        EXPECT_EQ(opened_->recovered.last, Index{last()});
    }
    void upgrade() { ASSERT_TRUE(opened_->store->upgrade().ok()); }

    void write(std::uint64_t entries, std::size_t bytes, raft::Write write = {}) {
        write.hard_state = hard_state(term_, 0, commit_);
        for (; entries > 0; --entries)
            write.append.push_back(log_.emplace_back(entry(last() + 1, term_, bytes)));
        const auto written = opened_->store->write({&write, 1});
        ASSERT_TRUE(written.ok()) << written.error().message;
    }
    void rewrite(std::uint64_t from, std::uint64_t entries) {
        ++term_;
        log_.resize(from - 1 - start_);
        write(entries, 100, {.truncate_from = Index{from}});
    }
    void publish(std::uint64_t at, std::uint64_t drop_through) {
        const TestSnapshot snapshot = snapshot_after(log_.at(at - 1 - start_).id, at);
        store(opened_->snapshots, snapshot);
        const auto published = opened_->store->publish(snapshot.manifest, Index{drop_through});
        ASSERT_TRUE(published.ok()) << published.error().message;
        log_.erase(log_.begin(), log_.begin() + static_cast<std::ptrdiff_t>(drop_through - start_));
        start_ = drop_through;
        commit_ = at;
    }
    void install(std::uint64_t at) {
        const TestSnapshot snapshot = snapshot_after(entry_id(++term_, at), at);
        store(opened_->snapshots, snapshot);
        opened_->store->loaded(snapshot.manifest);
        log_.clear();
        start_ = commit_ = at;
        raft::Write installing;
        installing.install = {snapshot.manifest.meta, false};
        write(0, 0, installing);
    }

    void expect_log_from(std::uint64_t first) {
        const auto read = opened_->store->read({NodeId{2}, Index{first}, Index{last()}, 1 << 30});
        ASSERT_TRUE(read.ok()) << read.error().message;
        ASSERT_TRUE(std::ranges::equal(*read, std::span(log_).subspan(first - 1 - start_)))
            << "from " << first;
    }
    [[nodiscard]] std::string refusal() {
        opened_.reset();
        const auto content = read_back(dir_.data());
        return content.ok() || content.error().code != Code::damaged ? "none" : content.error().message;
    }

    [[nodiscard]] std::uint64_t last() const { return start_ + log_.size(); }
    // The files with this extension that hold these bytes.
    [[nodiscard]] std::set<fs::path> files(std::string_view extension, std::string_view bytes = {}) const {
        std::set<fs::path> found;
        for (const auto& file : fs::directory_iterator(dir_.data())) {
            if (file.path().extension() != extension) continue;
            if (bytes.empty() || bytes_of(file).find(bytes) != std::string::npos) found.insert(file);
        }
        return found;
    }

    TempDir dir_;
    std::unique_ptr<LogStore::Opened> opened_;
    std::vector<raft::Entry> log_;  // after start_
    std::uint64_t start_ = 0, commit_ = 0, term_ = 1;
};

TEST_F(WalTest, AnUpgradeCopiesNothingAndLaterEntriesReachNoTable) {
    write(5, 100);
    publish(3, 1);
    EXPECT_EQ(files(".wal").size(), 0);
    upgrade();
    write(5, 100);
    reopen();
    expect_log_from(2);
    EXPECT_EQ(files(".wal", log_.front().data.view()).size(), 0);
    EXPECT_EQ(files(".sst", log_.back().data.view()).size(), 0);
    EXPECT_EQ(files(".snapshot").size(), 1);
    publish(8, 8);
    reopen();
    EXPECT_EQ(files(".snapshot").size(), 0);
    EXPECT_EQ(opened_->store->snapshot(), 8);
}

TEST_F(WalTest, AnUpgradeThatWasCutShortIsCompleted) {
    write(5, 100);
    opened_.reset();
    ASSERT_TRUE((*Rocks::open(dir_.data(), false))->upgrade().ok());
    reopen();
    write(1, 100);
    reopen();
    expect_log_from(1);
    EXPECT_EQ(files(".wal", log_.back().data.view()).size(), 1);
}

TEST_F(WalTest, RandomHistoriesAgreeWithAList) {
    for (std::uint64_t seed = 1; seed <= 6 && !HasFailure(); ++seed) {
        opened_.reset();
        fs::remove_all(dir_.data());
        log_.clear();
        start_ = commit_ = 0;
        reopen();
        Random random(seed);
        for (std::uint64_t step = 0; step < 60 && !HasFailure(); ++step) {
            SCOPED_TRACE(testing::Message() << "seed " << seed << ", step " << step);
            if (step == 3 * seed) upgrade();
            const std::uint64_t dice = last() > commit_ ? random.below(16) : 15;
            const std::uint64_t at = random.between(commit_ + 1, std::max(last(), commit_ + 1));
            if (dice < 3) rewrite(at, dice);
            if (dice == 3 || dice == 4) publish(at, random.between(start_, at));
            if (dice == 5) install(at + random.below(3));
            if (dice > 5) write(random.between(1, 4), random.below(random.chance(0.5) ? 600 : 70'000));
            if (random.chance(0.15)) reopen();
            if (!HasFailure()) expect_log_from(random.between(start_ + 1, last() + 1));
        }
    }
}

TEST_F(WalTest, APurgeRemovesTheEarlierEntriesAndKeepsTheLaterOnes) {
    upgrade();
    write(3, 100);
    const fs::path torn_end = dir_.data() / (std::string(cut_copy_prefix) + "000001.wal.512");
    std::ofstream(torn_end) << "an erased value";
    ASSERT_TRUE(opened_->store->begin_purge().ok());
    write(3, 100);
    publish(6, 0);
    Result<LogStore::Purged> purged = LogStore::Purged{};
    // RocksDB lets go of a segment on a thread of its own.
    for (int round = 0; round < 100'000 && purged.ok() && !purged->is_complete; ++round)
        purged = opened_->store->finish_purge();
    ASSERT_TRUE(purged.ok() && purged->is_complete);
    EXPECT_EQ(purged->log_start.index, Index{3});
    EXPECT_EQ(files(".wal", log_.at(2).data.view()).size(), 0);
    EXPECT_FALSE(fs::exists(torn_end));
    reopen();
    expect_log_from(4);
}

TEST_F(WalTest, ASegmentIsRecycledAndItsOldEntriesStayGone) {
    upgrade();
    write(1, 100'000);
    const fs::path witness = dir_.path() / "witness";
    fs::create_hard_link(*files(".wal").begin(), witness);
    // RocksDB lets go of a segment on a thread of its own.
    const auto is_newest = [&] { return fs::equivalent(witness, *files(".wal").rbegin()); };
    for (const bool wanted : {false, true}) {
        for (int round = 0; round < 1000 && is_newest() != wanted; ++round) {
            write(1, 100);
            publish(last(), last());
        }
        ASSERT_EQ(is_newest(), wanted);
    }
    write(2, 100);
    reopen();
    expect_log_from(start_ + 1);
}

TEST_F(WalTest, StartsLeaveNoSegmentsBehind) {
    upgrade();
    write(1, 100);
    for (int start = 0; start < 5; ++start)
        reopen();
    ASSERT_EQ(files(".wal").size(), 2);
    EXPECT_LT(fs::file_size(*files(".wal").begin()), 4096);
}

// RocksDB no longer reads these.
TEST_F(WalTest, DamageToAFlushedSegmentIsFound) {
    upgrade();
    for (int segment = 0; segment < 2; ++segment) {
        write(3, 100);
        reopen();
    }
    for (const raft::Entry& held : {log_.front(), log_.back()}) {
        const fs::path segment = *files(".wal", held.data.view()).begin();
        const std::string whole = bytes_of(segment);
        std::string flipped = whole;
        flipped[whole.find(held.data.view())] ^= 1;
        set_bytes(segment, flipped);
        EXPECT_THAT(refusal(), HasSubstr(segment.filename()));
        set_bytes(segment, whole.substr(0, whole.size() - 1));
        EXPECT_THAT(refusal(), HasSubstr(segment.filename()));
        fs::remove(segment);
        EXPECT_THAT(refusal(),
                    HasSubstr(held == log_.front() ? "entry 1 is missing" : "up to 6 were stored"));
        set_bytes(segment, whole);
        EXPECT_EQ(refusal(), "none") << "a refused start has cost nothing";
    }
}

TEST_F(WalTest, DamageToTheTableOfASnapshotIsFound) {
    upgrade();
    write(3, 100);
    publish(3, 3);
    reopen();
    opened_.reset();
    const TestSnapshot snapshot = snapshot_after(entry_id(1, 3), 3);
    const fs::path table = *files(".sst", snapshot.chunks[0].bytes).begin();
    const std::string whole = bytes_of(table);
    for (const wire::SnapshotChunk& chunk : snapshot.chunks) {
        std::string flipped = whole;
        flipped[whole.find(chunk.bytes)] ^= 1;
        set_bytes(table, flipped);
        EXPECT_THAT(refusal(), HasSubstr("snapshot"));
    }
    fs::remove(table);
    EXPECT_THAT(refusal(), HasSubstr(table.stem()));
}

// The segments still replay up to the durable mark, as if these edits had never been synced.
TEST_F(WalTest, AManifestThatLostItsSnapshotIsNotCut) {
    upgrade();
    reopen();
    write(3, 100);
    const fs::path manifest = dir_.data() / bytes_of(dir_.data() / "CURRENT").substr(0, 15);
    std::string holed = bytes_of(manifest);
    publish(3, 0);
    opened_.reset();
    const std::string whole = bytes_of(manifest);
    holed.resize(whole.size(), '\0');
    set_bytes(manifest, holed);
    EXPECT_NE(refusal(), "none");
    EXPECT_TRUE(bytes_of(manifest) == holed);
    set_bytes(manifest, whole);
    EXPECT_EQ(refusal(), "none");
}

TEST_F(WalTest, ASegmentUnderAWrongNameIsNotCut) {
    upgrade();
    reopen();
    write(3, 100);
    opened_.reset();
    const fs::path segment = *files(".wal").rbegin(), wrong = dir_.data() / "000999.wal";
    fs::rename(segment, wrong);
    EXPECT_THAT(refusal(), HasSubstr("its end is missing"));
    fs::rename(wrong, segment);
    reopen();
}

TEST_F(WalTest, OnlyTheCurrentSnapshotOutlastsAStart) {
    upgrade();
    write(3, 100);
    publish(3, 3);
    const auto snapshot = [](std::uint64_t id) { return snapshot_after(entry_id(1, 3), id); };
    for (const std::uint64_t id : {2, 4, 5})
        store(opened_->snapshots, snapshot(id));
    ASSERT_TRUE(opened_->snapshots.store(snapshot(6).chunks[0]).ok());
    set_bytes(dir_.data() / "somebody's.table", "stays");
    reopen();
    opened_.reset();
    for (const std::uint64_t id : {2, 3, 4, 5})
        EXPECT_EQ(files(".sst", snapshot(id).chunks[0].bytes).size(), id == 3 ? 1 : 0) << id;
    EXPECT_THAT(files(".table"), testing::ElementsAre(dir_.data() / "somebody's.table"));
}

}  // namespace
}  // namespace kvbus::storage
