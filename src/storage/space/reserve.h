// Disk space that is reserved for the log. Other programs may fill the disk at any time, but a member must
// still store its term, its vote and the entries in flight. The reserve consists of empty, preallocated
// files. When the log finds no space or inode for a new file (preallocation.h), a reserved file is renamed,
// so that no other program can take its blocks. The reserve is refilled as soon as possible. Any thread.
//
// Invariant: the reported free space excludes the whole reserve, including the part that has to be refilled.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <mutex>

#include "storage/data_dir.h"

namespace kvbus::storage {

// A write-ahead log or a flush takes a large file, and RocksDB's metadata takes small ones.
enum class FileSize : std::uint8_t { large, small };

[[nodiscard]] std::uint64_t preallocated_bytes(FileSize size);

class Reserve {
  public:
    // `floor` is the free space to leave beside the reserve. 0 disables the reserve.
    Reserve(std::filesystem::path dir, std::uint64_t floor);

    static void remove(const std::filesystem::path& dir);

    [[nodiscard]] bool is_wanted() const { return floor_ > 0; }
    [[nodiscard]] std::uint64_t floor() const { return floor_; }
    [[nodiscard]] bool needs_refill() const;

    void keep();  // Creates the reserve if space is plentiful, and refills it whenever possible.
    // Frees the space for flushes of entries, once the write-ahead log consists of segments alone.
    void shrink_if_upgraded();

    // Both return false if no reserved file is left.
    [[nodiscard]] bool give(FileSize size, const std::filesystem::path& name);  // Replaces the file `name`.
    [[nodiscard]] bool release_space();  // Deletes a large file, so that a file of the log can grow.

    // Subtracts what the reserve lacks from the filesystem's free space.
    [[nodiscard]] FreeSpace free_beside(FreeSpace free) const;

  private:
    [[nodiscard]] std::uint64_t& kept(FileSize size) { return kept_[static_cast<std::size_t>(size)]; }
    void find(FileSize size);
    void take(FileSize size, FreeSpace& free);
    void give_one(FileSize size);
    [[nodiscard]] FreeSpace missing() const;

    std::filesystem::path dir_;
    std::uint64_t floor_;
    std::array<std::uint64_t, 2> max_;  // Both count files, by FileSize.
    std::array<std::uint64_t, 2> kept_;
    bool was_kept_ = false;  // Whether this or an earlier process has created the reserve.
    mutable std::mutex mutex_;
};

}  // namespace kvbus::storage
