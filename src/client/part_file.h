// A file that grows as FILE.part and gets its name once it is whole and durable, so that a FILE is never half
// of one. It is locked meanwhile. Opening it keeps the bytes of an earlier process. One thread.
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
    ~PartFile();  // leaves the part, if there is anything in it

    [[nodiscard]] std::string part_path() const { return path_ + ".part"; }

    [[nodiscard]] Result<void> truncate(std::uint64_t size);  // append() continues there
    [[nodiscard]] Result<void> append(std::string_view bytes);
    [[nodiscard]] Result<void> finish();  // and nothing after this

  private:
    PartFile(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
    [[nodiscard]] Error error(std::string_view doing) const;  // of errno

    std::string path_;
    int fd_ = -1;
    bool overwrite_ = false;
};

}  // namespace kvbus::client
