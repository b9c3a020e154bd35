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
#include <kvbus/types.h>

#include "base/log.h"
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
[[nodiscard]] std::vector<std::string> nonempty_items(std::string_view text);

// Maps KVD_ and data-dir to KVD_DATA_DIR.
[[nodiscard]] std::string variable_for_flag(std::string_view prefix, std::string_view flag);

// "64MiB", "1.5GiB", or bytes, also as Helm prints them: 8.589934592e+09.
[[nodiscard]] Result<std::uint64_t> parse_bytes(const std::string& text);

// In the syntax of go_duration.h.
[[nodiscard]] Result<Duration> parse_duration(const std::string& text);

// NAME=URL,… with unchecked names and URLs. The error's message is the item without an equals sign.
[[nodiscard]] Result<std::vector<Member>> parse_named_urls(const std::string& text);
[[nodiscard]] Result<std::vector<std::string>> parse_list(const std::string& text);

// The errors of these have no message, since the caller knows what its setting takes.
[[nodiscard]] Result<bool> parse_switch(const std::string& text);
[[nodiscard]] Result<std::uint64_t> parse_number(const std::string& text);
[[nodiscard]] Result<int> parse_tls_version(const std::string& text);  // 2 for TLS1.2, or 3
[[nodiscard]] Result<LogLevel> parse_level_name(const std::string& text);
[[nodiscard]] Result<LogFormat> parse_format_name(const std::string& text);

}  // namespace kvbus
