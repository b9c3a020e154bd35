#include "config/setting_values.h"

#include <algorithm>
#include <cstdint>

#include "wire/limits.h"

namespace kvbus {

std::vector<std::string_view> list_items(std::string_view text) {
    constexpr std::string_view blanks = " \t\r\n";
    std::vector<std::string_view> items;
    for (std::size_t begin = 0; begin <= text.size();) {
        const auto end = std::min(text.find(',', begin), text.size());
        auto item = text.substr(begin, end - begin);
        item.remove_prefix(std::min(item.find_first_not_of(blanks), item.size()));
        items.push_back(item.substr(0, item.find_last_not_of(blanks) + 1));
        begin = end + 1;
    }
    return items;
}

Result<std::uint64_t> parse_bytes(const std::string& text) {
    const auto number = leading_number<std::uint64_t>(text);
    if (number && number->second.empty() && number->first < (std::uint64_t{1} << 62)) return number->first;
    if (number && number->first < (std::uint64_t{1} << 32)) {
        if (number->second == "KiB") return number->first << 10;
        if (number->second == "MiB") return number->first << 20;
        if (number->second == "GiB") return number->first << 30;
    }
    return Error{Code::invalid_argument, "'" + text + "' is not a size such as 64MiB or 1GiB"};
}

Result<std::size_t> parse_request_bytes(const std::string& text) {
    const Result<std::uint64_t> bytes = parse_bytes(text);
    if (bytes && *bytes > 0 && *bytes <= wire::limits::request_bytes_max) return std::size_t{*bytes};
    return Error{Code::invalid_argument,
                 "a size from 1 to " + std::to_string(wire::limits::request_bytes_max >> 20) + "MiB"};
}

Result<Duration> parse_duration(const std::string& text) {
    constexpr std::uint32_t hours_max = 10 * 366 * 24;  // any more, and nanoseconds would not fit
    const auto number = leading_number<std::uint32_t>(text);
    if (number) {
        if (number->second == "ms") return Duration{std::chrono::milliseconds{number->first}};
        if (number->second == "s") return Duration{std::chrono::seconds{number->first}};
        if (number->second == "m") return Duration{std::chrono::minutes{number->first}};
        if (number->second == "h" && number->first <= hours_max)
            return Duration{std::chrono::hours{number->first}};
    }
    return Error{Code::invalid_argument, "'" + text + "' is not a time such as 50ms, 5s, 2m or 24h"};
}

}  // namespace kvbus
