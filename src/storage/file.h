// An open file, and reads and writes of it that are never partial. Owned by one thread at a time.
#pragma once

#include <cstdint>
#include <filesystem>
#include <span>
#include <string_view>
#include <utility>

#include <kvbus/error.h>

#include "base/descriptor.h"

namespace kvbus::storage {

constexpr std::size_t page_bytes = 4096;

class File {
  public:
    // `flags` as open(2) takes them. Errors, of all functions: no_space, io.
    [[nodiscard]] static Result<File> open(std::filesystem::path path, int flags);

    // Returns fewer bytes only at the end of the file.
    [[nodiscard]] Result<std::size_t> read(std::span<char> to, std::uint64_t offset) const;
    [[nodiscard]] Result<void> write(std::string_view bytes, std::uint64_t offset) const;
    [[nodiscard]] Result<void> truncate(std::uint64_t size) const;
    [[nodiscard]] Result<void> sync() const;
    [[nodiscard]] Result<std::uint64_t> size() const;

    // Starts reading the whole file into the page cache.
    void prefetch() const;

    // Whether the kernel supports O_DIRECT with page alignment for this file.
    [[nodiscard]] bool takes_direct_io() const;

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }
    [[nodiscard]] int fd() const { return descriptor_.fd(); }

  private:
    explicit File(std::filesystem::path path) : path_(std::move(path)) {}
    [[nodiscard]] Error error(std::string_view verb) const;  // Reads errno.

    std::filesystem::path path_;
    Descriptor descriptor_;
};

}  // namespace kvbus::storage
