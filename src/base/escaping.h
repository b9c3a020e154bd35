// Escapes arbitrary bytes, so that they can neither break a line nor control a terminal. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kvbus {

// All but printable ASCII becomes \xNN, as do the characters of `also`. Inline, since the client library,
// which lacks escaping.cc, links its callers.
[[nodiscard]] inline std::string ascii_escaped(std::string_view bytes, std::string_view also) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    for (const char letter : bytes) {
        const auto byte = static_cast<unsigned char>(letter);
        if (byte >= ' ' && byte <= '~' && also.find(letter) == std::string_view::npos) {
            text += letter;
        } else {
            text += {'\\', 'x', digits[byte / 16], digits[byte % 16]};
        }
    }
    return text;
}

[[nodiscard]] bool is_utf8(std::string_view bytes);

[[nodiscard]] std::string hex_bytes(std::string_view bytes);  // \x61\x62
[[nodiscard]] std::string go_quoted(std::string_view bytes);  // in quotes, as Go's %q writes it
// Control characters and invalid UTF-8 become \xNN, and characters that reorder text become \uNNNN.
[[nodiscard]] std::string printable(std::string_view text);
[[nodiscard]] std::string printable_lines(std::string_view text);  // the same, but tabs and line ends stay
[[nodiscard]] std::string json_string(std::string_view text);      // in quotes; invalid UTF-8 becomes U+FFFD

}  // namespace kvbus
