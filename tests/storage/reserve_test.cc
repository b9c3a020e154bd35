// The space that is kept for the log. That it helps shows in
// tests/system/environment_faults/full_disk_test.cc.
#include "storage/space/reserve.h"

#include <filesystem>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <sys/stat.h>

#include "storage/data_dir.h"
#include "storage/errors.h"
#include "storage/support.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t mebibyte = 1 << 20;
const std::uint64_t large = preallocated_bytes(FileSize::large);

class ReserveTest : public testing::Test {
  protected:
    ReserveTest() { fs::create_directory(dir_.data()); }
    [[nodiscard]] fs::path path(const std::string& name) const { return dir_.data() / name; }
    [[nodiscard]] static std::uint64_t blocks_of(const fs::path& file) {
        struct stat of {};
        return stat(file.c_str(), &of) == 0 ? std::uint64_t(of.st_blocks) * 512 : 0;
    }
    [[nodiscard]] std::uint64_t room() const {
        std::uint64_t bytes = 0;
        for (const auto& file : fs::directory_iterator(dir_.data())) {
            if (file.is_regular_file()) bytes += blocks_of(file.path());
        }
        return bytes;
    }
    static std::uint64_t free_beside(const Reserve& reserve, std::uint64_t bytes) {
        return reserve.free_beside({.bytes = bytes, .files = 1000}).bytes;
    }
    TempDir dir_;
};

TEST_F(ReserveTest, IsSmallBesideASmallFloorAndNotMoreThanTheLogNeeds) {
    Reserve(dir_.data(), 8 * mebibyte).keep();
    EXPECT_GE(room(), large);
    EXPECT_LT(room(), large + mebibyte);
    EXPECT_LT(measure(dir_.data()).bytes, mebibyte) << "it does not count as taken by the log";
    Reserve(dir_.data(), 1022 * mebibyte).keep();
    EXPECT_GE(room(), 6 * large);
    EXPECT_LT(room(), 7 * large);
    Reserve(dir_.data(), 16 * mebibyte).keep();
    EXPECT_LT(room(), 3 * large) << "a smaller floor gives some back";
}

TEST_F(ReserveTest, ShrinksOnceNoEntryWaitsForAFlush) {
    std::ofstream(path("000004.log")) << "entries from before the upgrade";
    std::ofstream(path("000007.wal")) << "entries";
    Reserve reserve(dir_.data(), 64 * mebibyte);
    reserve.keep();
    reserve.shrink_if_upgraded();
    EXPECT_EQ(room() / large, 6U);

    fs::remove(path("000004.log"));
    reserve.shrink_if_upgraded();
    reserve.keep();
    EXPECT_EQ(room() / large, 3U);
    EXPECT_EQ(free_beside(reserve, 64 * mebibyte), 64 * mebibyte) << "nothing is missing";
    EXPECT_EQ(free_beside(Reserve(dir_.data(), 64 * mebibyte), 64 * mebibyte), 64 * mebibyte)
        << "nor for the next process";
}

TEST_F(ReserveTest, GivesFilesThatHaveTheirRoomAndTakesItBack) {
    Reserve reserve(dir_.data(), 16 * mebibyte);
    EXPECT_FALSE(reserve.give(FileSize::large, path("1.log"))) << "none is kept yet";
    reserve.keep();
    EXPECT_EQ(free_beside(reserve, 64 * mebibyte), 64 * mebibyte);
    std::ofstream(path("1.log")) << "what was there before";
    ASSERT_TRUE(reserve.give(FileSize::large, path("1.log")));
    EXPECT_EQ(fs::file_size(path("1.log")), 0U);
    EXPECT_GE(blocks_of(path("1.log")), large);
    EXPECT_EQ(free_beside(reserve, 64 * mebibyte), 64 * mebibyte - large);
    EXPECT_EQ(free_beside(reserve, 10), 0U);

    Reserve next(dir_.data(), 16 * mebibyte);
    EXPECT_EQ(free_beside(next, 64 * mebibyte), 64 * mebibyte - large) << "the next process knows";
    EXPECT_TRUE(next.release_space());
    EXPECT_FALSE(next.release_space()) << "there were two";
    EXPECT_FALSE(next.give(FileSize::large, path("2.log")));
    EXPECT_EQ(free_beside(Reserve(dir_.data(), 16 * mebibyte), 64 * mebibyte), 64 * mebibyte - 2 * large)
        << "also when all of it went";
    next.keep();
    EXPECT_EQ(free_beside(next, 64 * mebibyte), 64 * mebibyte);
}

// A power cut may take back the new name of a file that the log had begun to fill.
TEST_F(ReserveTest, AFileWithContentIsNotGivenAway) {
    Reserve(dir_.data(), 16 * mebibyte).keep();
    std::ofstream(path("RESERVE.1")) << "entries";
    Reserve reserve(dir_.data(), 16 * mebibyte);
    reserve.keep();
    ASSERT_TRUE(reserve.give(FileSize::large, path("1.log")));
    ASSERT_TRUE(reserve.give(FileSize::large, path("2.log")));
    EXPECT_EQ(fs::file_size(path("1.log")) + fs::file_size(path("2.log")), 0U);
}

// Release 0.3 kept it in one file with that much content.
TEST_F(ReserveTest, OfAnEarlierReleaseIsTakenOver) {
    std::ofstream(path("RESERVE")) << std::string(mebibyte, 'x');
    Reserve reserve(dir_.data(), 8 * mebibyte);
    EXPECT_EQ(fs::file_size(path("RESERVE")), 0U);
    reserve.keep();
    EXPECT_TRUE(reserve.give(FileSize::large, path("1.log")));
}

TEST_F(ReserveTest, HoldsSmallFilesTooWithTheirInodes) {
    Reserve(dir_.data(), 8 * mebibyte).keep();
    const auto free_files = [](const Reserve& any) {
        return any.free_beside({.bytes = 0, .files = 100}).files;
    };
    Reserve next(dir_.data(), 8 * mebibyte);
    EXPECT_EQ(free_files(next), 100U);
    EXPECT_TRUE(next.give(FileSize::small, path("name")));
    EXPECT_EQ(free_files(next), 99U) << "one is missing";
    EXPECT_GE(blocks_of(path("name")), preallocated_bytes(FileSize::small));
    int left = 0;
    while (next.give(FileSize::small, path("name")))
        ++left;
    EXPECT_GE(left, 10) << "two starts";
    next.keep();
    EXPECT_EQ(free_files(next), 100U);
    fs::remove(path("name"));
    Reserve::remove(dir_.data());
    EXPECT_TRUE(fs::is_empty(dir_.data()));
}

TEST_F(ReserveTest, IsGivenBackWithoutWhatOthersCalledAlmostTheSame) {
    std::ofstream(path("RESERVED.txt")) << "somebody's";
    Reserve(dir_.data(), 8 * mebibyte).keep();
    const Reserve none(dir_.data(), 0);
    EXPECT_TRUE(fs::remove(path("RESERVED.txt")));
    EXPECT_TRUE(fs::is_empty(dir_.data()));
}

// Of a directory that could not be made nothing is known, least of all that inodes are what is missing.
TEST_F(ReserveTest, AFullDiskIsNotTakenForOneWithoutInodes) {
    EXPECT_THAT(no_space(dir_.data() / "missing", "create it").message, testing::HasSubstr("no space left"));
}

TEST_F(ReserveTest, IsNeitherKeptWithoutAFloorNorWhereThereIsNoRoomForBoth) {
    Reserve large(dir_.data(), 2 * free_space_of(dir_.data()).bytes);
    large.keep();
    EXPECT_EQ(room(), 0U);
    EXPECT_EQ(free_beside(large, 64 * mebibyte), 64 * mebibyte) << "nothing went";
    Reserve(dir_.data(), 8 * mebibyte).keep();
    Reserve none(dir_.data(), 0);
    EXPECT_TRUE(fs::is_empty(dir_.data())) << "it is given back";
    none.keep();
    EXPECT_FALSE(none.release_space());
    EXPECT_TRUE(fs::is_empty(dir_.data()));
}

}  // namespace
}  // namespace kvbus::storage
