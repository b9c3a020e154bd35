// Parses the numbers, durations and lists in the settings of all programs. Pure.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <kvbus/error.h>

#include "base/time.h"

namespace kvbus {

// Returns the leading number and the rest of the text.
template <class Number>
std::optional<std::pair<Number, std::string_view>> leading_number(std::string_view text) {
    Number number{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc{}) return std::nullopt;
    return std::pair{number, text.substr(static_cast<std::size_t>(end - text.data()))};
}

// Splits the text at commas, and trims the whitespace around each item.
[[nodiscard]] std::vector<std::string_view> list_items(std::string_view text);

// "64MiB", "1.5GiB", or bytes, also as Helm prints them: 8.589934592e+09.
[[nodiscard]] Result<std::uint64_t> parse_bytes(const std::string& text);

// Parses max-request-bytes, for kvd and kvetcd. The error states the valid values.
[[nodiscard]] Result<std::size_t> parse_request_bytes(const std::string& text);

// In the syntax of go_duration.h.
[[nodiscard]] Result<Duration> parse_duration(const std::string& text);

}  // namespace kvbus
