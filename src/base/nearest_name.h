// What somebody meant who wrote a name that does not exist. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kvbus {

// The name that is a slip or two away, or that begins with what was written; letters count, not their case or
// what stands between words. None when it may well mean something else. Even a short word may have
// `slips_min` slips.
[[nodiscard]] std::optional<std::string_view> nearest_name(std::string_view written,
                                                           std::span<const std::string_view> names,
                                                           std::size_t slips_min = 0);

// "; did you mean 'data-dir'?", or nothing.
[[nodiscard]] std::string suggestion(std::string_view written, std::span<const std::string_view> names);

}  // namespace kvbus
