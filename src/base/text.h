// Letter case, lists and integers as text. Pure, and independent of the locale.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvbus {

// Only ASCII letters change.
[[nodiscard]] inline std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& letter : lower)
        if (letter >= 'A' && letter <= 'Z') letter += 'a' - 'A';
    return lower;
}

[[nodiscard]] inline std::string upper_case(std::string_view text) {
    std::string upper(text);
    for (char& letter : upper)
        if (letter >= 'a' && letter <= 'z') letter -= 'a' - 'A';
    return upper;
}

// Empty items keep their separators.
[[nodiscard]] std::string joined_by(const auto& items, std::string_view separator, const auto& to_text) {
    std::string text;
    std::string_view before_item;
    for (const auto& item : items) {
        text.append(before_item).append(to_text(item));
        before_item = separator;
    }
    return text;
}

[[nodiscard]] std::string joined_by(const auto& items, std::string_view separator) {
    return joined_by(items, separator, [](std::string_view item) { return item; });
}

// The whole text must be a number in the range of the type, without blanks or a plus sign.
template <class Integer>
[[nodiscard]] std::optional<Integer> parse_whole(std::string_view text, int base = 10) {
    Integer number{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    return number;
}

// All 16 digits, as hashes and ids are shown.
[[nodiscard]] inline std::string padded_hex(std::uint64_t number) {
    std::string text(16, '0');
    for (auto digit = text.rbegin(); number != 0; number >>= 4)
        *digit++ = "0123456789abcdef"[number & 15];
    return text;
}

}  // namespace kvbus
