#include "client/part_file.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/write_and_sync.h"

namespace kvbus::client {
namespace {

Error already_there(const std::string& path) {
    return {Code::invalid_argument,
            path + " is there already and is not overwritten; remove it, or give another name"};
}

bool is_named(int fd, const std::string& path) {
    struct stat opened {};
    struct stat named {};
    return fstat(fd, &opened) == 0 && stat(path.c_str(), &named) == 0 && opened.st_ino == named.st_ino;
}

}  // namespace

Result<PartFile> PartFile::open(const std::string& path, bool overwrite) {
    std::error_code ignored;
    if (path.empty()) return Error{Code::invalid_argument, "the name of the file is empty"};
    const bool may_replace = overwrite && std::filesystem::is_regular_file(path, ignored);
    if (!may_replace && std::filesystem::exists(path, ignored)) return already_there(path);
    PartFile part(path, -1);
    part.overwrite_ = overwrite;
    part.fd_ = ::open(part.part_path().c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (part.fd_ < 0) return part.error("create");
    // Another writer may have finished between open() and flock(): then the descriptor is its complete file.
    if (flock(part.fd_, LOCK_EX | LOCK_NB) != 0 || !is_named(part.fd_, part.part_path())) {
        close(std::exchange(part.fd_, -1));  // The destructor must not remove the other writer's file.
        return Error{Code::in_use,
                     part.part_path() + " is being written by another kvctl or program; wait for it"};
    }
    (void)fchmod(part.fd_, 0600);  // for a part that existed; some filesystems have no modes
    return part;
}

PartFile::PartFile(PartFile&& other) noexcept
    : path_(std::move(other.path_)), fd_(std::exchange(other.fd_, -1)), overwrite_(other.overwrite_) {}

PartFile::~PartFile() {
    if (fd_ < 0) return;
    struct stat state {};
    const bool is_empty = fstat(fd_, &state) == 0 && state.st_size == 0;
    if (is_empty) unlink(part_path().c_str());
    close(fd_);
}

Result<void> PartFile::truncate(std::uint64_t size) {
    const auto end = static_cast<off_t>(size);
    if (ftruncate(fd_, end) != 0 || lseek(fd_, end, SEEK_SET) != end) return error("write");
    return {};
}

Result<void> PartFile::append(std::string_view bytes) {
    if (!write_whole(fd_, bytes)) return error("write");
    return {};
}

Result<void> PartFile::finish() {
    if (fsync(fd_) != 0) return error("sync");
    int renamed =
        renameat2(AT_FDCWD, part_path().c_str(), AT_FDCWD, path_.c_str(), overwrite_ ? 0 : RENAME_NOREPLACE);
    if (renamed != 0 && errno == EEXIST) return already_there(path_);
    if (renamed != 0 && errno == EINVAL) renamed = rename(part_path().c_str(), path_.c_str());
    if (renamed != 0) return error("rename");

    const std::filesystem::path dir = std::filesystem::path(path_).parent_path();
    const int parent = ::open(dir.empty() ? "." : dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool synced = parent >= 0 && (fsync(parent) == 0 || errno == EINVAL);  // EINVAL: nothing to sync
    const int number = errno;
    if (parent >= 0) close(parent);
    errno = number;
    if (!synced) return error("sync the directory of");
    return {};
}

Error PartFile::error(std::string_view doing) const {
    const std::string reason = std::generic_category().message(errno);
    return {errno == ENOSPC || errno == EDQUOT ? Code::no_space : Code::io,
            "cannot " + std::string(doing) + " " + part_path() + ": " + reason};
}

}  // namespace kvbus::client
