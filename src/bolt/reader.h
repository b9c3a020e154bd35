// Reads the buckets of a bbolt file. Pure; the bytes are not trusted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus::bolt {

// The bytes must outlive this view. Errors: damaged.
class Reader {
  public:
    [[nodiscard]] static Result<Reader> open(std::string_view bytes);

    // Visits in key order until `visit` fails. A missing bucket counts as empty.
    using Visit = std::function<Result<void>(std::string_view key, std::string_view value)>;
    [[nodiscard]] Result<void> for_each_in(std::string_view bucket, const Visit& visit) const;

  private:
    Reader(std::string_view bytes, std::size_t page_bytes, std::uint64_t root)
        : bytes_(bytes), page_bytes_(page_bytes), root_(root) {}

    [[nodiscard]] std::string_view from_page(std::uint64_t id) const;  // The view ends with the file.
    [[nodiscard]] Result<void> walk(std::string_view top, const Visit& visit) const;

    std::string_view bytes_;
    std::size_t page_bytes_;
    std::uint64_t root_;
};

}  // namespace kvbus::bolt
