// The content of a file in RocksDB's log format. Its name says how that is stored: in stamped sectors for a
// segment, NUMBER.wal (sectors.h), and as it is for a manifest and for NUMBER.log, the write-ahead log below
// level 5. Owned by one thread at a time.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "storage/file.h"
#include "storage/wal/sectors.h"

namespace kvbus::storage {

constexpr std::string_view segment_extension = ".wal";
constexpr std::string_view plain_wal_extension = ".log";

// Returns 7 for "dir/000007.wal", and nothing for a name that RocksDB would not have chosen.
[[nodiscard]] std::optional<std::uint64_t> file_number(const std::filesystem::path& path,
                                                       std::string_view extension);
[[nodiscard]] std::string log_file_name(std::uint64_t number, std::string_view extension);
[[nodiscard]] bool has_log_file(const std::filesystem::path& dir, std::string_view extension);

class LogFile {
  public:
    // Errors, of all functions: io, and damaged, which names the file but not the directory.
    [[nodiscard]] static Result<LogFile> open(const std::filesystem::path& path);

    // Reads up to `size` bytes into `buffer`. With mmap, a disk failure would raise a signal.
    [[nodiscard]] Result<std::string_view> read(std::uint64_t offset, std::size_t size,
                                                std::string& buffer) const;
    [[nodiscard]] Result<std::string_view> read_all(std::string& buffer) const;
    // Bisects with a few small reads. Content with a hole may seem to end at the hole.
    [[nodiscard]] Result<std::uint64_t> content_size() const;

    // The offset in the file of the first garbled sector, among those of the content from `begin` to `end`
    // and the rest of the page behind it.
    [[nodiscard]] Result<std::optional<std::uint64_t>> find_garbled(std::uint64_t begin,
                                                                    std::uint64_t end) const;
    // Ends the content at `size`, gives back the space behind it, and syncs the file.
    [[nodiscard]] Result<void> cut(std::uint64_t size) const;

    // Writes the content from `offset` on once more, and syncs the file.
    [[nodiscard]] Result<void> rewrite(std::uint64_t offset) const;

    // Number of bytes of content that reach the disk whole or not at all.
    [[nodiscard]] std::size_t atomic_bytes() const { return stamp_ ? sector_content_bytes : sector_bytes; }
    [[nodiscard]] const File& file() const { return file_; }

  private:
    explicit LogFile(File file) : file_(std::move(file)) {}

    File file_;
    std::optional<SectorStamp> stamp_;  // Only a segment has a stamp.
};

}  // namespace kvbus::storage
