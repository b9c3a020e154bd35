// SHA-256 of an input that takes seconds to hash. Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace kvbus {

// As sha256(). `progress` gets the number of bytes hashed so far.
[[nodiscard]] std::string long_sha256(std::string_view bytes,
                                      const std::function<void(std::uint64_t)>& progress);

}  // namespace kvbus
