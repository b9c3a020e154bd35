// Any remainder of a write that a power cut interrupted counts as torn, and nothing else does. A filesystem
// keeps any subset of the unsynced pages, and zeros in place of the others.

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "storage/support.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

const std::size_t sector = tests_upgraded_stores() ? sector_content_bytes : sector_bytes, page = 8 * sector;

// A store with some acknowledged writes, and one after them; and copies in which that one is not whole. The
// durable mark is as old as a power cut may leave it.
class PowerCutTest : public testing::Test {
  protected:
    static constexpr std::uint64_t before = 5;  // entries

    // Begins again; `data` is what the last entry holds.
    void write_last(const std::string& data) {
        store_.reset();
        fs::remove_all(dir_.data());
        auto opened = open_store(dir_.data());
        ASSERT_TRUE(opened.ok()) << opened.error().message;
        store_ = std::move(opened->store);
        wal_ = wal_in(dir_.data());
        for (std::uint64_t index = 1; index <= before; ++index)
            write(entry(index, 1));
        mark_ = bytes_of(dir_.data() / "DURABLE");
        begin_ = bytes_of(wal_).size();
        write({{Term{1}, Index{before + 1}}, raft::EntryType::commands, Blob::copy_of(data)});
        whole_ = bytes_of(wal_);
    }
    void write(const raft::Entry& entry) {
        raft::Write write;
        write.hard_state = hard_state(1, 0, 0);
        write.append.push_back(entry);
        ASSERT_TRUE(store_->write({&write, 1}).ok());
    }

    static fs::path wal_in(const fs::path& dir) {
        fs::path found;
        for (const auto& file : fs::directory_iterator(dir)) {
            if (file.path().extension() == wal_extension()) found = std::max(found, file.path());
        }
        return found;
    }

    static fs::path manifest_in(const fs::path& dir) {
        const std::string name = bytes_of(dir / "CURRENT");
        return dir / name.substr(0, name.find('\n'));
    }

    // Of its edits.
    static std::size_t end_of_first(const std::string& manifest) {
        constexpr std::size_t header_bytes = 7, length_at = 4;
        return header_bytes + static_cast<unsigned char>(manifest[length_at]);
    }

    fs::path with_wal(const std::string& bytes) {
        fs::path copy = dir_.path() / "copy";
        fs::remove_all(copy);
        fs::create_directory(copy);
        for (const auto& file : fs::directory_iterator(dir_.data()))
            if (file != wal_) fs::copy(file, copy);
        set_bytes(copy / wal_.filename(), bytes);
        set_bytes(copy / "DURABLE", mark_);
        return copy;
    }

    // Drops those pieces of the last record, of `unit` bytes each, for which `is_lost` is true.
    template <class IsLost>
    std::string without(std::size_t unit, IsLost is_lost) const {
        std::string bytes = whole_;
        for (std::size_t at = begin_ / unit * unit; at < bytes.size(); at += unit) {
            const std::size_t from = std::max(at, begin_), to = std::min(at + unit, bytes.size());
            if (is_lost()) std::fill(bytes.begin() + offset(from), bytes.begin() + offset(to), '\0');
        }
        return bytes;
    }
    static std::ptrdiff_t offset(std::size_t at) { return static_cast<std::ptrdiff_t>(at); }

    void expect_start(const std::string& wal, const std::string& what) {
        const fs::path dir = with_wal(wal);
        for (const char* time : {"", ", and again"}) {
            const auto content = read_back(dir);
            ASSERT_TRUE(content.ok()) << what << time << ": " << content.error().message;
            ASSERT_EQ(content->entries.size(), wal == whole_ ? before + 1 : before) << what << time;
            EXPECT_EQ(content->entries[before - 1], entry(before, 1));
        }
    }

    void expect_refusal(const fs::path& dir, const std::string& what) {
        const std::string wal = bytes_of(dir / wal_.filename());
        const auto content = read_back(dir);
        ASSERT_FALSE(content.ok()) << what;
        EXPECT_EQ(content.error().code, Code::damaged) << what << ": " << content.error().message;
        EXPECT_TRUE(bytes_of(dir / wal_.filename()) == wal) << what << ": the file was changed";
    }

    static std::string random_bytes(std::size_t size) {
        const raft::Entry random = entry(1, 1, size);
        return std::string(random.data.view());
    }

    TempDir dir_;
    std::unique_ptr<LogStore> store_;
    fs::path wal_;
    std::uintmax_t begin_ = 0;  // The last record begins here.
    std::string whole_;
    std::string mark_;  // The durable mark had these bytes before the last write.
};

TEST_F(PowerCutTest, AnyPartOfTheLastWriteMayBeThere) {
    Random random(1);
    for (const std::size_t size : {3'000U, 30'000U, 300'000U}) {
        ASSERT_NO_FATAL_FAILURE(write_last(random_bytes(size)));
        for (int round = 0; round < 12; ++round) {
            const double lost = random.chance(0.5) ? 0.2 : 0.8;
            std::string bytes =
                without(random.chance(0.5) ? page : sector, [&] { return random.chance(lost); });
            if (random.chance(0.3)) bytes.resize(random.between(begin_, bytes.size()));
            ASSERT_NO_FATAL_FAILURE(
                expect_start(bytes, std::to_string(size) + " bytes, round " + std::to_string(round)));
        }
    }
}

// The node's log says so, and its file is as short as if the write had never begun.
TEST_F(PowerCutTest, ItIsCutOffAndSaidSo) {
    ASSERT_NO_FATAL_FAILURE(write_last(random_bytes(20'000)));
    int piece = 0;
    const std::string torn = without(page, [&] { return ++piece == 3; });
    const fs::path dir = with_wal(torn);
    testing::internal::CaptureStderr();
    const bool is_open = open_store(dir).ok();
    const std::string log = testing::internal::GetCapturedStderr();
    EXPECT_TRUE(is_open);
    EXPECT_THAT(log, HasSubstr(dir.native()));
    EXPECT_THAT(log, HasSubstr(std::to_string(whole_.size() - begin_) + " bytes are cut off"));
    EXPECT_TRUE(bytes_of(dir / ("CUT." + wal_.filename().native() + "." + std::to_string(begin_))) ==
                torn.substr(begin_));
}

// Each sync rewrites the last page, so noise there may have replaced acknowledged records.
TEST_F(PowerCutTest, NoiseOverTheLastRecordsIsDamage) {
    ASSERT_NO_FATAL_FAILURE(write_last("x"));
    for (const bool is_whole_page : {true, false}) {
        if (!tests_upgraded_stores() && !is_whole_page) break;  // only segments have trailers
        const fs::path dir = with_wal(whole_);
        std::fstream file(dir / wal_.filename());
        const std::size_t last = (whole_.size() - 1) / sector * sector_bytes;
        file.seekp(offset(is_whole_page ? last / page_bytes * page_bytes : last + sector_content_bytes));
        file << random_bytes(is_whole_page ? page_bytes : 2) << std::flush;
        const auto content = read_back(dir);
        ASSERT_FALSE(content.ok());
        EXPECT_EQ(content.error().code, Code::damaged) << content.error().message;
    }
}

// Zeros of a value are no sign of a power cut.
TEST_F(PowerCutTest, AFlippedBitInTheLastWriteIsDamage) {
    const std::vector<std::string> values = {random_bytes(3'000), std::string(3'000, '\0'),
                                             std::string(20'000, '\0'),
                                             random_bytes(700) + std::string(40'000, '\0') + "end"};
    for (const std::string& value : values) {
        ASSERT_NO_FATAL_FAILURE(write_last(value));
        const std::size_t step = std::max<std::size_t>(1, (whole_.size() - begin_) / 20);
        for (std::size_t at = begin_; at < whole_.size(); at += at < begin_ + 8 ? 1 : step) {
            std::string bytes = whole_;
            bytes[at] = static_cast<char>(bytes[at] ^ (1 << (at % 8)));
            ASSERT_NO_FATAL_FAILURE(expect_refusal(
                with_wal(bytes), "a bit at " + std::to_string(at - begin_) + " of " +
                                     std::to_string(value.size()) + " bytes that end with " + value.back()));
        }
    }
}

TEST_F(PowerCutTest, OtherBytesInTheLastWriteAreDamage) {
    ASSERT_NO_FATAL_FAILURE(write_last(random_bytes(20'000)));
    std::string bytes = whole_;
    bytes.replace(begin_ + 5'000, 5, "other");
    ASSERT_NO_FATAL_FAILURE(expect_refusal(with_wal(bytes), "five other bytes"));
}

// It was acknowledged, so it was there.
TEST_F(PowerCutTest, AHoleInAWriteThatTheMarkKnowsIsDamage) {
    ASSERT_NO_FATAL_FAILURE(write_last(random_bytes(20'000)));
    int piece = 0;
    const fs::path dir = with_wal(without(page, [&] { return ++piece == 3; }));
    set_bytes(dir / "DURABLE", bytes_of(dir_.data() / "DURABLE"));
    ASSERT_NO_FATAL_FAILURE(expect_refusal(dir, "a hole"));
    ASSERT_NO_FATAL_FAILURE(expect_refusal(dir, "and it stays so"));
}

// One write begins when the one before is synced, so this one was.
TEST_F(PowerCutTest, AHoleBeforeAnotherWriteIsDamage) {
    for (const std::size_t size : {6'000U, 60'000U}) {
        ASSERT_NO_FATAL_FAILURE(write_last(random_bytes(size)));
        const std::string holed = without(page, [piece = 0]() mutable { return ++piece == 2; });
        write(entry(before + 2, 1));
        const std::string later = bytes_of(wal_).substr(whole_.size());
        ASSERT_NO_FATAL_FAILURE(expect_refusal(with_wal(holed + later), "another write follows"));
        ASSERT_NO_FATAL_FAILURE(
            expect_refusal(with_wal(holed + later.substr(0, 100)), "the beginning of another follows"));

        const fs::path dir = with_wal(holed);
        set_bytes(dir / ("999999" + wal_extension()), "");
        ASSERT_NO_FATAL_FAILURE(expect_refusal(dir, "a later file follows"));
        ASSERT_NO_FATAL_FAILURE(expect_refusal(dir, "and it stays so"));
    }
}

// RocksDB syncs several edits of its manifest together, so a whole one may follow.
TEST_F(PowerCutTest, TheManifestMayEndWithAPart) {
    ASSERT_NO_FATAL_FAILURE(write_last("x"));
    const std::string manifest = bytes_of(manifest_in(dir_.data()));
    const std::string checksum_length_type("\x12\x34\x56\x78\xdc\x05\x01", 7);  // of 1,500 bytes
    const std::string torn = manifest + checksum_length_type + random_bytes(50) + std::string(1450, '\0');
    for (const std::string& next : {std::string(), manifest.substr(0, end_of_first(manifest))}) {
        const fs::path dir = with_wal(whole_);
        set_bytes(manifest_in(dir), torn + next);
        const auto content = read_back(dir);
        ASSERT_TRUE(content.ok()) << content.error().message;
        EXPECT_EQ(content->entries.size(), before + 1);
    }
}

// Without it the database would lack a file that is there, and look whole.
TEST_F(PowerCutTest, AHoleInAManifestThatWasSyncedIsDamage) {
    ASSERT_NO_FATAL_FAILURE(write_last("x"));
    store_.reset();
    ASSERT_TRUE(read_back(dir_.data()).ok()) << "moves the log from its file to a table";
    const fs::path dir = dir_.data();
    std::string manifest = bytes_of(manifest_in(dir));
    std::fill(manifest.begin() + offset(end_of_first(manifest)), manifest.end(), '\0');
    set_bytes(manifest_in(dir), manifest);
    const auto content = read_back(dir);
    ASSERT_FALSE(content.ok());
    EXPECT_EQ(content.error().code, Code::damaged) << content.error().message;
    EXPECT_TRUE(bytes_of(manifest_in(dir)) == manifest) << "it was changed";
}

// A power cut between any two steps of a first start: what it made is used, or made again.
TEST_F(PowerCutTest, AFirstStartThatWasCutShortBeginsAgain) {
    for (const std::size_t size : {std::size_t{0}, std::size_t{24}}) {
        fs::remove_all(dir_.data());
        fs::create_directory(dir_.data());
        set_bytes(dir_.data() / "DURABLE", std::string(size, '\0'));
        set_bytes(dir_.data() / "MANIFEST-000001", std::string(size, '\0'));
        const auto content = read_back(dir_.data());
        ASSERT_TRUE(content.ok()) << content.error().message;
        EXPECT_TRUE(content->recovered.fresh);
    }
}

}  // namespace
}  // namespace kvbus::storage
