#include "storage/mark.h"

#include <array>
#include <cerrno>
#include <fstream>
#include <iterator>
#include <string_view>
#include <system_error>

#include "storage/data_dir.h"
#include "storage/durable_file.h"
#include "storage/errors.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;

std::string_view file_of(Mark mark) {
    constexpr std::array<std::string_view, 4> names{"CORRUPT", "REMOVED", "PURGED", "OFFSITE"};
    return names.at(static_cast<std::size_t>(mark));
}

}  // namespace

Result<std::optional<std::string>> read_mark(const fs::path& dir, Mark mark) {
    const fs::path path = dir / file_of(mark);
    std::error_code error;
    if (!fs::exists(path, error)) return std::optional<std::string>{};
    std::ifstream file(path, std::ios::binary);
    std::string why{std::istreambuf_iterator<char>(file), {}};
    if (!file) return system_error(dir, "read " + path.native(), EIO);
    return std::optional(std::move(why));
}

Result<void> write_mark(const fs::path& dir, Mark mark, const std::optional<std::string>& why) {
    if (why) return write_durable_file(dir, file_of(mark), *why);
    std::error_code error;
    fs::remove(dir / file_of(mark), error);
    if (error) return system_error(dir, "remove " + (dir / file_of(mark)).native(), error.value());
    return sync_directory(dir);
}

}  // namespace kvbus::storage
