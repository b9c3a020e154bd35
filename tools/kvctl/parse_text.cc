#include "kvctl/parse_text.h"

#include <algorithm>

#include <sodium.h>

#include "base/text.h"
#include "kvctl/go_duration.h"
#include "kvctl/text_forms.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

// How many digits of which base follow a backslash and this letter.
struct NumberEscape {
    std::size_t length;
    int base;
};
std::optional<NumberEscape> number_escape(char letter) {
    if (letter == 'x') return NumberEscape{2, 16};
    if (letter == 'u') return NumberEscape{4, 16};
    if (letter == 'U') return NumberEscape{8, 16};
    if (letter >= '0' && letter <= '7') return NumberEscape{3, 8};
    return std::nullopt;
}

// Takes an escape, which `text` begins with, and appends what it stands for; returns its length, 0 for none.
std::size_t take_escape(std::string_view text, std::string& out) {
    if (text.size() < 2) return 0;
    const char letter = text[1];
    constexpr std::string_view names = "abfnrtv\"\\";
    constexpr std::string_view named = "\a\b\f\n\r\t\v\"\\";
    if (const std::size_t name = names.find(letter); name != std::string_view::npos) {
        out += named[name];
        return 2;
    }
    const auto escape = number_escape(letter);
    if (!escape) return 0;
    const std::size_t start = escape->base == 8 ? 1 : 2;
    const std::string_view number = text.substr(start, escape->length);
    const auto code = parse_whole<std::uint32_t>(number, escape->base);
    if (number.size() != escape->length || !code) return 0;
    if (letter == 'u' || letter == 'U') {
        if (*code > 0x10ffff || (*code >= 0xd800 && *code < 0xe000)) return 0;
        out += utf8(*code);
    } else {
        if (*code > 0xff) return 0;
        out += static_cast<char>(*code);
    }
    return start + escape->length;
}

}  // namespace

std::optional<std::uint64_t> parse_decimal(std::string_view text) {
    return parse_whole<std::uint64_t>(text, 10);
}

std::optional<std::uint64_t> parse_hex(std::string_view text) {
    return parse_whole<std::uint64_t>(text, 16);
}

std::optional<std::int64_t> parse_integer(std::string_view text) {
    return parse_whole<std::int64_t>(text, 10);
}

std::optional<Revision> parse_revision(std::string_view text) {
    const auto number = parse_decimal(text);
    if (!number) return std::nullopt;
    return Revision{*number};
}

std::optional<LeaseId> parse_lease_id(std::string_view text) {
    const auto number = parse_hex(text);
    if (!number) return std::nullopt;
    return LeaseId{*number};
}

std::optional<std::chrono::milliseconds> parse_ttl(std::string_view text) {
    constexpr std::chrono::milliseconds longest{wire::limits::ttl_ms_max};
    static_assert(longest == std::chrono::hours{87600}, "not_a_ttl names it");
    const auto duration = parse_duration(parse_decimal(text) ? std::string(text) + "s" : std::string(text));
    if (!duration || *duration < std::chrono::milliseconds{1} || *duration > longest) return std::nullopt;
    return std::chrono::ceil<std::chrono::milliseconds>(*duration);
}

std::optional<std::string> parse_base64(std::string_view text) {
    // libsodium 1.0.18 accepts bytes above 127 as digits.
    if (std::ranges::any_of(text, [](unsigned char byte) { return byte > 127; })) return std::nullopt;
    std::string bytes(text.size() / 4 * 3, '\0');
    std::size_t size = 0;
    if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                          text.size(), nullptr, &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
        return std::nullopt;
    bytes.resize(size);
    return bytes;
}

std::optional<Quoted> parse_quoted(std::string_view text) {
    if (!text.starts_with('"')) return std::nullopt;
    Quoted quoted;
    for (std::size_t at = 1; at < text.size();) {
        if (text[at] == '"') {
            quoted.length = at + 1;
            return quoted;
        }
        if (text[at] == '\\') {
            const std::size_t length = take_escape(text.substr(at), quoted.value);
            if (length == 0) return std::nullopt;
            at += length;
        } else {
            quoted.value += text[at++];
        }
    }
    return std::nullopt;  // no end
}

}  // namespace kvbus::kvctl
