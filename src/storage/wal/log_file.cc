#include "storage/wal/log_file.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fcntl.h>
#include <fmt/format.h>

namespace kvbus::storage {

std::optional<std::uint64_t> file_number(const std::filesystem::path& path, std::string_view extension) {
    const std::string name = path.filename();
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    return name == log_file_name(number, extension) ? std::optional(number) : std::nullopt;
}

std::string log_file_name(std::uint64_t number, std::string_view extension) {
    return fmt::format("{:06}{}", number, extension);
}

bool has_log_file(const std::filesystem::path& dir, std::string_view extension) {
    std::error_code error;
    for (std::filesystem::directory_iterator file(dir, error), end; !error && file != end;
         file.increment(error))
        if (file_number(file->path(), extension)) return true;
    return false;
}

Result<LogFile> LogFile::open(const std::filesystem::path& path) {
    auto file = File::open(path, O_RDWR);
    if (!file.ok()) return file.error();
    LogFile log(std::move(*file));
    if (const auto segment = file_number(path, segment_extension)) log.stamp_.emplace(*segment);
    return log;
}

Result<std::string_view> LogFile::read(std::uint64_t offset, std::size_t size, std::string& buffer) const {
    const std::size_t skipped = offset % atomic_bytes();
    buffer.resize(stamp_ ? stored_size(skipped + size) : skipped + size);
    const auto stored = file_.read(buffer, offset / atomic_bytes() * sector_bytes);
    if (!stored.ok()) return stored.error();
    const auto content = stamp_ ? stamp_->unseal({buffer.data(), *stored}) : *stored;
    if (!content) {
        return Error{Code::damaged,
                     fmt::format("a sector of {} is not what was written", file_.path().filename().native())};
    }
    return std::string_view(buffer.data(), *content).substr(std::min(skipped, *content), size);
}

Result<std::string_view> LogFile::read_all(std::string& buffer) const {
    const auto size = file_.size();
    if (!size.ok()) return size.error();
    // In pieces, so that the unused space of a segment takes no memory.
    const std::size_t piece_bytes = 256 * atomic_bytes();
    std::string piece_buffer;
    buffer.clear();
    buffer.reserve(*size);
    for (std::uint64_t at = 0; at < *size; at += piece_bytes) {
        const auto piece = read(at, piece_bytes, piece_buffer);
        if (!piece.ok()) return piece.error();
        if (!piece->empty()) buffer.append(at - buffer.size(), '\0').append(*piece);
    }
    return std::string_view(buffer);
}

Result<std::uint64_t> LogFile::content_size() const {
    const auto stored = file_.size();
    if (!stored.ok()) return stored.error();
    std::uint64_t least = 0;
    std::string buffer;
    for (std::uint64_t most = *stored; least < most;) {
        const std::uint64_t middle = least + (most - least) / 2;
        const auto byte = read(middle, 1, buffer);
        if (!byte.ok()) return byte.error();
        if (byte->empty()) {
            most = middle;
        } else {
            least = middle + 1;
        }
    }
    return least;
}

Result<std::optional<std::uint64_t>> LogFile::find_garbled(std::uint64_t begin, std::uint64_t end) const {
    if (!stamp_) return std::optional<std::uint64_t>{};
    const std::uint64_t first = begin / sector_content_bytes * sector_bytes;
    std::string sectors((end / sector_content_bytes * sector_bytes / page_bytes + 1) * page_bytes - first,
                        '\0');
    if (const auto read = file_.read(sectors, first); !read.ok()) return read.error();
    for (std::size_t at = 0; at < sectors.size(); at += sector_bytes)
        if (stamp_->is_garbled(sectors.data() + at)) return std::optional(first + at);
    return std::optional<std::uint64_t>{};
}

Result<void> LogFile::cut(std::uint64_t size) const {
    if (auto cut = file_.truncate(stamp_ ? stored_size(size) : size); !cut.ok()) return cut;
    if (const std::size_t used = size % sector_content_bytes; stamp_ && used > 0) {
        std::string buffer;
        const auto content = read(size - used, used, buffer);
        if (!content.ok()) return content.error();
        std::array<char, sector_bytes> last{};
        content->copy(last.data(), used);
        stamp_->seal(last.data(), used);
        auto written = file_.write({last.data(), last.size()}, stored_size(size) - sector_bytes);
        if (!written.ok()) return written;
    }
    return file_.sync();
}

Result<void> LogFile::rewrite(std::uint64_t offset) const {
    const auto size = file_.size();
    if (!size.ok()) return size.error();
    const std::uint64_t begin = std::min(*size, offset / atomic_bytes() * sector_bytes);
    std::string stored(*size - begin, '\0');
    if (const auto read = file_.read(stored, begin); !read.ok()) return read.error();
    if (auto written = file_.write(stored, begin); !written.ok()) return written;
    return file_.sync();
}

}  // namespace kvbus::storage
