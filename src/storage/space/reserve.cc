#include "storage/space/reserve.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "base/log.h"
#include "node/ports.h"
#include "storage/rocks.h"
#include "storage/wal/log_file.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;

// What the log may still need when its disk is full, however late its flushes are: four memtables that wait
// for theirs, the one that the entries fill which are under way then (raft::Config::uncommitted_bytes_max),
// and another write-ahead log. What comes later has the room that these gave back. Less beside a small floor.
constexpr std::uint64_t large_max = 6;
// From level 5 on no entry is flushed. The entries under way may overfill a segment, the next segment
// follows, and a restart begins a third.
constexpr std::uint64_t upgraded_large_max = 3;
constexpr std::uint64_t floor_per_large = 8 << 20;
// A start makes five, which tell of what is in the log, with what options, and where.
constexpr std::uint64_t small_max = 12;
// Enough inodes that others find free beside these: the node raises no alarm because of them.
constexpr std::uint64_t inodes_beside = 2 * node::Disk::free_files_min;

constexpr std::array sizes{FileSize::large, FileSize::small};
constexpr std::uint64_t numbers_max = std::max(large_max, small_max);

// They stand beside the log's own files, since a power cut never leaves half a change of names in one
// directory.
fs::path path_of(const fs::path& dir, FileSize size, std::uint64_t number) {
    return dir / fmt::format("{}.{}{}", reserve_name, size == FileSize::large ? "" : "small.", number);
}

}  // namespace

std::uint64_t room_of(FileSize size) {
    return size == FileSize::large ? memtable_bytes + memtable_bytes / 10 : 64 << 10;
}

Reserve::Reserve(fs::path dir, std::uint64_t floor)
    : dir_(std::move(dir)),
      floor_(floor),
      max_{std::min(floor / floor_per_large, large_max), small_max},
      kept_{} {
    // Release 0.3 kept all room in the file RESERVE, and inodes in this directory.
    std::error_code error;
    fs::remove_all(dir_ / fmt::format("{}.files", reserve_name), error);
    if (floor == 0) {
        remove(dir_);
        return;
    }
    was_kept_ = fs::exists(dir_ / reserve_name, error);
    if (was_kept_) fs::resize_file(dir_ / reserve_name, 0, error);
    for (const FileSize size : sizes)
        find(size);
    shrink_if_upgraded();
}

void Reserve::shrink_if_upgraded() {
    const std::lock_guard lock(mutex_);
    std::uint64_t& max = max_[static_cast<std::size_t>(FileSize::large)];
    if (max <= upgraded_large_max) return;
    if (!has_log_file(dir_, segment_extension) || has_log_file(dir_, plain_wal_extension)) return;
    for (max = upgraded_large_max; kept(FileSize::large) > max; --kept(FileSize::large))
        (void)unlink(
            path_of(dir_, FileSize::large, kept(FileSize::large)).c_str());  // or the next start does
}

void Reserve::find(FileSize size) {
    const std::uint64_t wanted = max_[static_cast<std::size_t>(size)];
    std::error_code error;
    for (std::uint64_t number = 1; number <= numbers_max; ++number) {
        const fs::path path = path_of(dir_, size, number);
        if (!fs::exists(path, error)) continue;
        // With content it is the log's, and a power cut took back its new name.
        const bool is_whole = fs::file_size(path, error) == 0 && !error;
        if (is_whole && number == kept(size) + 1 && number <= wanted) {
            ++kept(size);
        } else {
            fs::remove(path, error);
        }
    }
}

void Reserve::remove(const fs::path& dir) {
    std::error_code ignored;
    fs::remove(dir / reserve_name, ignored);
    for (const FileSize size : sizes) {
        for (std::uint64_t number = 1; number <= numbers_max; ++number)
            fs::remove(path_of(dir, size, number), ignored);
    }
}

FreeSpace Reserve::missing() const {
    FreeSpace missing;
    for (std::size_t i = 0; i < sizes.size(); ++i) {
        missing.files += max_[i] - kept_[i];
        missing.bytes += (max_[i] - kept_[i]) * room_of(sizes[i]);
    }
    return missing;
}

// The first time never so that the node lacks room because of it. Later it cannot: what is missing here is
// not said to be free.
void Reserve::keep() {
    const std::lock_guard lock(mutex_);
    if (floor_ == 0 || kept_ == max_) return;
    FreeSpace free = free_space_of(dir_);
    if (!was_kept_) {
        const FreeSpace wanted = missing();
        if (free.bytes < wanted.bytes + floor_ + floor_ / 8 || free.files < wanted.files + inodes_beside)
            return;
        const int fd = ::open((dir_ / reserve_name).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        if (fd < 0) return;
        close(fd);
        was_kept_ = true;
    }
    for (const FileSize size : sizes)
        take(size, free);
}

void Reserve::take(FileSize size, FreeSpace& free) {
    const std::uint64_t room = room_of(size);
    std::uint64_t& max = max_[static_cast<std::size_t>(size)];
    while (kept(size) < max && free.bytes >= room && free.files > 0) {
        const fs::path path = path_of(dir_, size, kept(size) + 1);
        const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        if (fd < 0) return;
        const bool has_room = fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(room)) == 0;
        // Some filesystems cannot promise space; there the node does without.
        const bool is_impossible = !has_room && (errno == EOPNOTSUPP || errno == ENOSYS);
        close(fd);
        if (!has_room) (void)unlink(path.c_str());
        if (is_impossible) max = 0;
        if (!has_room) return;
        ++kept(size);
        free.bytes -= room;
        --free.files;
    }
}

bool Reserve::give(FileSize size, const fs::path& name) {
    const std::lock_guard lock(mutex_);
    const std::uint64_t last = kept(size);
    if (last == 0 || rename(path_of(dir_, size, last).c_str(), name.c_str()) != 0) return false;
    give_one(size);
    return true;
}

bool Reserve::give_up_room() {
    const std::lock_guard lock(mutex_);
    const std::uint64_t last = kept(FileSize::large);
    if (last == 0 || unlink(path_of(dir_, FileSize::large, last).c_str()) != 0) return false;
    give_one(FileSize::large);
    return true;
}

void Reserve::give_one(FileSize size) {
    if (kept_ == max_) {
        log_warn(
            fmt::format("{} has no room, or takes no more files: the log goes on with what was kept for it",
                        dir_.native()));
    }
    --kept(size);
}

FreeSpace Reserve::free_beside(FreeSpace free) const {
    const std::lock_guard lock(mutex_);
    if (!was_kept_) return free;
    const FreeSpace other = missing();
    return {.bytes = free.bytes - std::min(free.bytes, other.bytes),
            .files = free.files - std::min(free.files, other.files)};
}

}  // namespace kvbus::storage
