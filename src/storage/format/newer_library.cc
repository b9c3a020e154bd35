#include "storage/format/newer_library.h"

#include <cstdio>
#include <fstream>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <rocksdb/version.h>

namespace kvbus::storage {
namespace {

using LibraryVersion = std::pair<unsigned, unsigned>;  // major and minor
constexpr LibraryVersion own_library{ROCKSDB_MAJOR, ROCKSDB_MINOR};

// RocksDB writes a file OPTIONS-<number> each time it has opened a database.
std::filesystem::path newest_options_file(const std::filesystem::path& dir) {
    std::filesystem::path newest;
    unsigned long long highest = 0;
    std::error_code error;
    for (std::filesystem::directory_iterator file(dir, error), end; !error && file != end;
         file.increment(error)) {
        unsigned long long number = 0;
        if (std::sscanf(file->path().filename().c_str(), "OPTIONS-%18llu", &number) != 1) continue;
        if (number <= highest) continue;
        highest = number;
        newest = file->path();
    }
    return newest;
}

// Zero when unknown.
LibraryVersion last_library_of(const std::filesystem::path& dir) {
    std::ifstream options(newest_options_file(dir));
    for (std::string line; std::getline(options, line);) {
        LibraryVersion version;
        if (std::sscanf(line.c_str(), " rocksdb_version=%4u.%4u", &version.first, &version.second) == 2)
            return version;
    }
    return {};
}

// Recognizes a newer library that was killed before it wrote its OPTIONS file.
bool names_newer_table_format(std::string_view reason) {
    constexpr std::string_view complaint = "unsupported format_version: ";
    constexpr unsigned plausible_max = 12;  // RocksDB 11 writes 7; a far higher number is noise
    const std::size_t at = reason.find(complaint);
    if (at == std::string_view::npos) return false;
    unsigned format = 0;
    const std::string rest(reason.substr(at + complaint.size()));
    return std::sscanf(rest.c_str(), "%9u", &format) == 1 && format > 5 && format <= plausible_max;
}

}  // namespace

std::optional<Error> newer_library_error(const std::filesystem::path& dir, std::string_view reason) {
    const LibraryVersion writer = last_library_of(dir);
    if (writer <= own_library && !names_newer_table_format(reason)) return std::nullopt;
    const std::string version =
        writer > own_library ? fmt::format(" ({}.{})", writer.first, writer.second) : "";
    return Error{
        Code::unsupported,
        fmt::format("{} was written by a newer RocksDB{}, and this kvd's RocksDB {}.{} cannot read it. "
                    "Keep the directory, and start the kvd build that used it last. Details: {}",
                    dir.native(), version, own_library.first, own_library.second, reason)};
}

}  // namespace kvbus::storage
