#include "storage/file.h"

#include <cerrno>
#include <string>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/errors.h"

namespace kvbus::storage {

Result<File> File::open(std::filesystem::path path, int flags) {
    File file(std::move(path));
    file.descriptor_ = Descriptor(::open(file.path_.c_str(), flags | O_CLOEXEC, 0600));
    if (!file.descriptor_) return file.error("open");
    return file;
}

Error File::error(std::string_view verb) const {
    const int number = errno;
    return system_error(path_.parent_path(), std::string(verb) + " " + path_.native(), number);
}

Result<std::size_t> File::read(std::span<char> to, std::uint64_t offset) const {
    std::size_t done = 0;
    while (done < to.size()) {
        const ssize_t got =
            pread(fd(), to.data() + done, to.size() - done, static_cast<off_t>(offset + done));
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return error("read");
        if (got == 0) break;
        done += static_cast<std::size_t>(got);
    }
    return done;
}

Result<void> File::write(std::string_view bytes, std::uint64_t offset) const {
    while (!bytes.empty()) {
        const ssize_t done = pwrite(fd(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
        if (done < 0 && errno == EINTR) continue;
        if (done < 0) return error("write");
        bytes.remove_prefix(static_cast<std::size_t>(done));
        offset += static_cast<std::uint64_t>(done);
    }
    return {};
}

Result<void> File::truncate(std::uint64_t size) const {
    if (ftruncate(fd(), static_cast<off_t>(size)) != 0) return error("shorten");
    return {};
}

Result<void> File::sync() const {
    if (fsync(fd()) != 0) return error("sync");
    return {};
}

void File::prefetch() const {
    constexpr off_t step = 1 << 20;  // The kernel takes no more at once than the disk's largest request.
    const auto bytes = size();
    for (off_t at = 0; bytes.ok() && at < static_cast<off_t>(*bytes); at += step)
        posix_fadvise(fd(), at, step, POSIX_FADV_WILLNEED);
}

Result<std::uint64_t> File::size() const {
    struct stat file {};
    if (fstat(fd(), &file) != 0) return error("read");
    return static_cast<std::uint64_t>(file.st_size);
}

bool File::takes_direct_io() const {
    struct statx file {};
    if (statx(fd(), "", AT_EMPTY_PATH, STATX_DIOALIGN, &file) != 0 || (file.stx_mask & STATX_DIOALIGN) == 0)
        return false;
    const auto fits = [](std::uint32_t alignment) { return alignment > 0 && page_bytes % alignment == 0; };
    return fits(file.stx_dio_mem_align) && fits(file.stx_dio_offset_align);
}

}  // namespace kvbus::storage
