// The files on disk do not depend on the version of RocksDB, and newer files are not mistaken for damage.
#include <filesystem>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "storage/support.h"

namespace kvbus::storage {
namespace {

class DiskFormatTest : public testing::Test {
  protected:
    // A table ends with its format version (4 bytes, little-endian) and a magic number (8 bytes).
    static constexpr std::size_t format_from_end = 12, magic_from_end = 8;

    void SetUp() override {
        auto opened = open_store(dir_.data());
        ASSERT_TRUE(opened.ok()) << opened.error().message;
        const raft::Write write = append(1, 3, 1, 2);
        ASSERT_TRUE(opened->store->write({&write, 1}).ok());
        opened->store.reset();
        ASSERT_TRUE(open_store(dir_.data()).ok());  // recovery flushes to tables
    }

    [[nodiscard]] std::vector<std::filesystem::path> files_named(std::string_view part) const {
        std::vector<std::filesystem::path> files;
        for (const auto& file : std::filesystem::directory_iterator(dir_.data()))
            if (file.path().filename().native().find(part) != std::string::npos) files.push_back(file);
        EXPECT_FALSE(files.empty()) << part;
        return files;
    }

    void flip_in_tables(std::size_t from_end, char bits) const {
        for (const auto& table : files_named(".sst")) {
            std::string bytes = bytes_of(table);
            char& byte = bytes[bytes.size() - from_end];
            byte = static_cast<char>(byte ^ bits);
            set_bytes(table, bytes);
        }
    }

    void pretend_last_library_was(const std::string& version) const {
        for (const auto& file : files_named("OPTIONS-")) {
            std::string text = bytes_of(file);
            const std::size_t at = text.find("rocksdb_version=");
            set_bytes(file, text.replace(at, text.find('\n', at) - at, "rocksdb_version=" + version));
        }
    }

    [[nodiscard]] Error refusal() const {
        const auto opened = open_store(dir_.data());
        return opened.ok() ? Error{Code::ok, ""} : opened.error();
    }

    void expect_all_entries() const {
        const auto content = read_back(dir_.data());
        ASSERT_TRUE(content.ok()) << content.error().message;
        EXPECT_EQ(content->entries.size(), 3U);
    }

    TempDir dir_;
};

TEST_F(DiskFormatTest, IsThatOfRocksDb7) {
    for (const auto& table : files_named(".sst")) {
        const std::string bytes = bytes_of(table);
        EXPECT_EQ(bytes[bytes.size() - format_from_end], 5) << table;
    }
    for (const auto& file : files_named("OPTIONS-")) {
        for (const char* other :
             {" format_version=[^5]", " (wal_)?compression=k[^N]", "write_dbid_to_manifest=true",
              "dynamic_level_bytes=true", "track_and_verify_wals=true"})
            EXPECT_THAT(bytes_of(file), testing::Not(testing::ContainsRegex(other)));
    }
}

TEST_F(DiskFormatTest, ReadableFilesOfANewerLibraryOpen) {
    pretend_last_library_was("99.1.0");
    expect_all_entries();
}

TEST_F(DiskFormatTest, UnreadableFilesOfANewerLibraryAreReportedAsNewerAndKept) {
    pretend_last_library_was("99.1.0");
    flip_in_tables(magic_from_end, 1);
    for (int start = 0; start < 2; ++start) {
        const Error error = refusal();
        EXPECT_EQ(error.code, Code::unsupported);
        EXPECT_THAT(error.message, testing::HasSubstr("newer RocksDB (99.1)"));
        EXPECT_THAT(error.message, testing::Not(testing::ContainsRegex("damaged|remove")));
    }
    flip_in_tables(magic_from_end, 1);
    expect_all_entries();
}

TEST_F(DiskFormatTest, ANewerTableFormatIsReportedAsNewer) {
    flip_in_tables(format_from_end, 5 ^ 12);
    EXPECT_THAT(refusal().message, testing::HasSubstr("newer RocksDB"));
}

TEST_F(DiskFormatTest, UnreadableFilesOfThisOrAnOlderLibraryAreDamaged) {
    flip_in_tables(format_from_end, 64);
    EXPECT_EQ(refusal().code, Code::damaged);
    pretend_last_library_was("6.29.0");
    EXPECT_EQ(refusal().code, Code::damaged);
}

}  // namespace
}  // namespace kvbus::storage
