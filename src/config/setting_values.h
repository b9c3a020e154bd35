// Numbers, times and lists as the settings of all programs have them. Pure.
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

// The number, and what follows it.
template <class Number>
std::optional<std::pair<Number, std::string_view>> leading_number(std::string_view text) {
    Number number{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc{}) return std::nullopt;
    return std::pair{number, text.substr(static_cast<std::size_t>(end - text.data()))};
}

// The parts between commas, without the blanks and line ends around them.
[[nodiscard]] std::vector<std::string_view> list_items(std::string_view text);

// "64MiB", "1.5GiB", or bytes, also as Helm prints them: 8.589934592e+09.
[[nodiscard]] Result<std::uint64_t> parse_bytes(const std::string& text);

// Of max-request-bytes, which kvetcd reads too. The error says what is expected.
[[nodiscard]] Result<std::size_t> parse_request_bytes(const std::string& text);

// In the syntax of go_duration.h.
[[nodiscard]] Result<Duration> parse_duration(const std::string& text);

}  // namespace kvbus
