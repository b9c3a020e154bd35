// Reads the buckets of a bbolt file. Pure; the bytes may be anybody's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus::bolt {

// Views into the bytes, which outlive it. Errors: damaged.
class Reader {
  public:
    [[nodiscard]] static Result<Reader> open(std::string_view bytes);

    // In the order of the keys, until `visit` fails. A bucket that is not there is empty.
    using Visit = std::function<Result<void>(std::string_view key, std::string_view value)>;
    [[nodiscard]] Result<void> for_each_in(std::string_view bucket, const Visit& visit) const;

  private:
    Reader(std::string_view bytes, std::size_t page_bytes, std::uint64_t root)
        : bytes_(bytes), page_bytes_(page_bytes), root_(root) {}

    [[nodiscard]] std::string_view from_page(std::uint64_t id) const;  // to the end of the file
    [[nodiscard]] Result<void> walk(std::string_view top, const Visit& visit) const;

    std::string_view bytes_;
    std::size_t page_bytes_;
    std::uint64_t root_;
};

}  // namespace kvbus::bolt
