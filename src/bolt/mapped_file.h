// A file's bytes in the page cache, from which the kernel can evict them. The file must not shrink meanwhile.
#pragma once

#include <string>
#include <string_view>

namespace kvbus::bolt {

class MappedFile {
  public:
    explicit MappedFile(const std::string& path);
    explicit MappedFile(int fd);  // which stays the caller's
    MappedFile(const MappedFile&) = delete;
    MappedFile& operator=(const MappedFile&) = delete;
    ~MappedFile();

    // Empty if the file cannot be mapped, such as a pipe.
    [[nodiscard]] std::string_view bytes() const { return bytes_; }

  private:
    std::string_view bytes_;
};

}  // namespace kvbus::bolt
