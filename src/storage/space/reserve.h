// Space that is kept for the log: others may fill the disk to the last byte at any time, and go on trying.
// A node must still store its term and its vote, and the entries that are under way when that happens. So
// there are files without content that have room. When the log needs a new file and finds no room for it, or
// no inode (storage/space/room_ahead.h), one of these gets its name: others never find it free. What went is
// taken back as soon as the filesystem has it. Any thread.
//
// Always true: what is said to be free holds nothing of the reserve, whether it is kept or went.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <mutex>

#include "storage/data_dir.h"

namespace kvbus::storage {

// A write-ahead log or a flush takes a large one, all that tells of those a small one.
enum class FileSize : std::uint8_t { large, small };

// So much room a file has before anything is written to it.
[[nodiscard]] std::uint64_t room_of(FileSize size);

class Reserve {
  public:
    // `floor`: free space that the node wants to see beside it; 0: no reserve is kept.
    Reserve(std::filesystem::path dir, std::uint64_t floor);

    static void remove(const std::filesystem::path& dir);

    [[nodiscard]] bool is_wanted() const { return floor_ > 0; }
    [[nodiscard]] std::uint64_t floor() const { return floor_; }

    void keep();  // takes it if there is plenty, and takes back what went if there is room
    // Frees the room for flushes of entries, once the write-ahead log consists of segments alone.
    void shrink_if_upgraded();

    // These are false when none is left.
    [[nodiscard]] bool give(FileSize size, const std::filesystem::path& name);  // in the place of any other
    [[nodiscard]] bool give_up_room();  // to the filesystem, for a file that needs more than it had

    // Of what is free on the filesystem.
    [[nodiscard]] FreeSpace free_beside(FreeSpace free) const;

  private:
    [[nodiscard]] std::uint64_t& kept(FileSize size) { return kept_[static_cast<std::size_t>(size)]; }
    void find(FileSize size);
    void take(FileSize size, FreeSpace& free);
    void give_one(FileSize size);
    [[nodiscard]] FreeSpace missing() const;

    std::filesystem::path dir_;
    std::uint64_t floor_;
    std::array<std::uint64_t, 2> max_;   // files of each size that are wanted
    std::array<std::uint64_t, 2> kept_;  // and are there
    bool was_kept_ = false;              // by this process or one before: what is not there went
    mutable std::mutex mutex_;
};

}  // namespace kvbus::storage
