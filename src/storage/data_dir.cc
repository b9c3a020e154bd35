#include "storage/data_dir.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "storage/errors.h"

namespace kvbus::storage {
namespace fs = std::filesystem;

namespace {

// As POSIX has it, a new directory is there after a power cut when those that hold it were synced. The usual
// filesystems see to it by themselves, so one that this user may not read is left to them.
void sync_holders(fs::path holder, const fs::path& oldest) {
    while (sync_directory(holder).ok() && holder != oldest)
        holder = holder.parent_path();
}

// README.md lists these files. The next snapshot frees their space, but not that of a backup or a log file
// that an operator keeps beside them.
bool is_log_or_snapshot(const fs::path& file) {
    constexpr std::array extensions{".wal", ".log", ".sst", ".table", ".snapshot"};
    const bool is_numbered = file.stem().native().find_first_not_of("0123456789abcdef") == std::string::npos;
    return is_numbered && std::ranges::count(extensions, file.extension().native()) > 0;
}

}  // namespace

Result<void> make_data_dir(const fs::path& dir) {
    if (dir.empty()) return Error{Code::invalid_argument, "--data-dir is empty; name a directory"};
    std::error_code error;
    const fs::file_status status = fs::status(dir, error);
    if (fs::is_directory(status)) return {};
    const bool missing = status.type() == fs::file_type::not_found;
    if (!missing && status.type() != fs::file_type::none) {
        return Error{Code::invalid_argument,
                     fmt::format("{} is not a directory; choose another --data-dir", dir.native())};
    }
    const std::string doing = "create the data directory " + dir.native();
    if (!missing) return system_error(dir, doing, error.value());
    if (fs::is_symlink(dir, error)) {
        return Error{Code::io,
                     fmt::format("{} is a link to {}, which is missing; mount the disk that holds it, or "
                                 "choose another --data-dir",
                                 dir.native(), fs::read_symlink(dir, error).native())};
    }

    const fs::path full = fs::absolute(dir);
    const fs::path parent = full.has_filename() ? full.parent_path() : full.parent_path().parent_path();
    fs::path oldest = parent;
    while (!fs::exists(oldest, error) && oldest.has_relative_path())
        oldest = oldest.parent_path();
    error.clear();
    fs::create_directories(parent, error);
    if (error) return system_error(dir, doing, error.value());
    if (mkdir(dir.c_str(), 0700) != 0 && errno != EEXIST) return system_error(dir, doing, errno);
    sync_holders(parent, oldest);
    return {};
}

Result<bool> is_unused(const fs::path& dir) {
    std::error_code error;
    fs::directory_iterator files(dir, error);
    while (!error && files != fs::directory_iterator{}) {
        if (files->path().filename() != "lost+found") return false;
        files.increment(error);
    }
    if (error) return system_error(dir, "read the directory " + dir.native(), error.value());
    return true;
}

Result<void> sync_directory(const fs::path& dir) {
    const int directory = ::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool ok = directory >= 0 && (fsync(directory) == 0 || errno == EINVAL);  // EINVAL: nothing to sync
    const int number = errno;
    if (directory >= 0) close(directory);
    if (!ok) return system_error(dir, "sync " + dir.native(), number);
    return {};
}

FreeSpace free_space_of(const fs::path& dir) {
    struct statvfs filesystem {};
    if (statvfs(dir.c_str(), &filesystem) != 0) return {};
    const bool counts_files = filesystem.f_files > 0;  // btrfs does not
    return {.bytes = std::uint64_t{filesystem.f_bavail} * filesystem.f_frsize,
            .files = counts_files ? filesystem.f_favail : std::numeric_limits<std::uint64_t>::max()};
}

DiskFigures measure(const fs::path& dir) {
    DiskFigures figures{.bytes = 0, .free = free_space_of(dir)};
    std::error_code error;
    fs::directory_iterator files(dir, error);
    while (!error && files != fs::directory_iterator{}) {
        struct stat file {};
        // RocksDB may delete a file under our eyes.
        if (is_log_or_snapshot(files->path()) && stat(files->path().c_str(), &file) == 0)
            figures.bytes += std::uint64_t(file.st_blocks) * 512;
        files.increment(error);
    }
    return figures;
}

}  // namespace kvbus::storage
