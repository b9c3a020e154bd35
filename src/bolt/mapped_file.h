// A file's bytes in the page cache, from which the kernel can evict them. The file must not shrink meanwhile.
#pragma once

#include <string>
#include <string_view>

namespace kvbus::bolt {

class MappedFile {
  public:
    explicit MappedFile(const std::string& path);
    explicit MappedFile(int fd);  // The caller keeps ownership of `fd`.
    MappedFile(const MappedFile&) = delete;
    MappedFile& operator=(const MappedFile&) = delete;
    ~MappedFile();

    // Returns "" if the file cannot be mapped, as with a pipe.
    [[nodiscard]] std::string_view bytes() const { return bytes_; }

  private:
    std::string_view bytes_;
};

}  // namespace kvbus::bolt
