// Writes FILE.part under a lock, and renames it to FILE once it is complete and durable, so that FILE is
// never partial. Opening keeps the bytes that an earlier process wrote. One thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus::client {

class PartFile {
  public:
    // Errors: invalid_argument (there is a FILE that may not be overwritten), in_use, io.
    [[nodiscard]] static Result<PartFile> open(const std::string& path, bool overwrite = false);
    PartFile(PartFile&& other) noexcept;
    PartFile& operator=(PartFile&&) = delete;
    ~PartFile();  // Keeps FILE.part unless it is empty.

    [[nodiscard]] std::string part_path() const { return path_ + ".part"; }

    [[nodiscard]] Result<void> truncate(std::uint64_t size);  // append() continues there
    [[nodiscard]] Result<void> append(std::string_view bytes);
    [[nodiscard]] Result<void> finish();  // Must be the last call.

  private:
    PartFile(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
    [[nodiscard]] Error error(std::string_view doing) const;  // Describes errno.

    std::string path_;
    int fd_ = -1;
    bool overwrite_ = false;
};

}  // namespace kvbus::client
