// Suggests a correction for a misspelled name. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kvbus {

// Returns a name within a small edit distance, or else one that begins with `written`. Case, dashes and
// underscores are ignored. Even a short word may have `typos_min` typos.
[[nodiscard]] std::optional<std::string_view> nearest_name(std::string_view written,
                                                           std::span<const std::string_view> names,
                                                           std::size_t typos_min = 0);

// Returns text such as "; did you mean 'data-dir'?", or an empty string.
[[nodiscard]] std::string suggestion(std::string_view written, std::span<const std::string_view> names);

}  // namespace kvbus
