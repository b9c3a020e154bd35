#include "base/escaping.h"

#include <cstdint>

namespace kvbus {
namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";

void append_hex_byte(std::string& out, unsigned char byte) {
    out += hex_digits[byte >> 4];
    out += hex_digits[byte & 15];
}

// The length of the UTF-8 character that the text begins with; 0 when it begins with none.
std::size_t utf8_length(std::string_view text) {
    const auto at = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
    const unsigned char first = at(0);
    const std::size_t length = first < 0x80   ? 1
                               : first < 0xc2 ? 0
                               : first < 0xe0 ? 2
                               : first < 0xf0 ? 3
                               : first < 0xf5 ? 4
                                              : 0;
    if (length == 0 || text.size() < length) return 0;
    for (std::size_t i = 1; i < length; ++i) {
        if ((at(i) & 0xc0) != 0x80) return 0;
    }
    // Longer than needed, a surrogate, or beyond U+10FFFF.
    if ((first == 0xe0 && at(1) < 0xa0) || (first == 0xed && at(1) >= 0xa0)) return 0;
    if ((first == 0xf0 && at(1) < 0x90) || (first == 0xf4 && at(1) >= 0x90)) return 0;
    return length;
}

bool is_control(std::string_view character) {
    const auto first = static_cast<unsigned char>(character[0]);
    return first < 0x20 || first == 0x7f ||
           (first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0);
}

// A character that reorders or breaks the text around it becomes \uXXXX.
void append_visible(std::string& out, std::string_view character) {
    std::uint32_t code = static_cast<unsigned char>(character[0]) & (0xffU >> (character.size() + 1));
    for (const char byte : character.substr(1))
        code = code << 6 | (static_cast<unsigned char>(byte) & 0x3fU);
    if (code != 0x061c && code != 0x200e && code != 0x200f && (code < 0x2028 || code > 0x202e) &&
        (code < 0x2066 || code > 0x2069)) {
        out += character;
        return;
    }
    out += "\\u";
    append_hex_byte(out, static_cast<unsigned char>(code >> 8));
    append_hex_byte(out, static_cast<unsigned char>(code));
}

}  // namespace

std::string hex_bytes(std::string_view bytes) {
    std::string out;
    out.reserve(bytes.size() * 4);
    for (const char byte : bytes) {
        out += "\\x";
        append_hex_byte(out, static_cast<unsigned char>(byte));
    }
    return out;
}

std::string go_quoted(std::string_view bytes) {
    std::string out = "\"";
    while (!bytes.empty()) {
        const std::size_t length = utf8_length(bytes);
        const std::string_view character = bytes.substr(0, length == 0 ? 1 : length);
        constexpr std::string_view named = "\a\b\f\n\r\t\v\"\\";
        constexpr std::string_view names = "abfnrtv\"\\";
        if (const std::size_t name = named.find(character[0]); name != std::string_view::npos) {
            out += '\\';
            out += names[name];
        } else if (length == 0 || is_control(character)) {
            out += hex_bytes(character);
        } else {
            append_visible(out, character);
        }
        bytes.remove_prefix(character.size());
    }
    return out + '"';
}

std::string printable(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const std::size_t length = utf8_length(text);
        const std::string_view character = text.substr(0, length == 0 ? 1 : length);
        if (length == 0 || is_control(character)) {
            out += hex_bytes(character);
        } else {
            append_visible(out, character);
        }
        text.remove_prefix(character.size());
    }
    return out;
}

std::string printable_lines(std::string_view text) {
    std::string out;
    for (std::size_t end = 0; (end = text.find_first_of("\t\n")) != text.npos; text.remove_prefix(end + 1)) {
        const bool is_crlf = text.substr(0, end + 1).ends_with("\r\n");
        out.append(printable(text.substr(0, is_crlf ? end - 1 : end))).push_back(text[end]);
    }
    return out + printable(text);
}

std::string json_string(std::string_view text) {
    std::string out = "\"";
    while (!text.empty()) {
        const std::size_t length = utf8_length(text);
        const std::string_view character = text.substr(0, length == 0 ? 1 : length);
        if (length == 0) {
            out += "\\ufffd";
        } else if (character == "\"" || character == "\\") {
            out += '\\';
            out += character;
        } else if (is_control(character)) {
            out += "\\u00";
            append_hex_byte(out, static_cast<unsigned char>(character.back()));
        } else {
            append_visible(out, character);
        }
        text.remove_prefix(character.size());
    }
    return out + '"';
}

bool is_utf8(std::string_view bytes) {
    while (!bytes.empty()) {
        const std::size_t length = utf8_length(bytes);
        if (length == 0) return false;
        bytes.remove_prefix(length);
    }
    return true;
}

}  // namespace kvbus
