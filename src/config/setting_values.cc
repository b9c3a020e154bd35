#include "config/setting_values.h"

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "config/go_duration.h"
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
    constexpr std::pair<std::string_view, double> units[] = {
        {"", 1}, {"KiB", 0x1p10}, {"MiB", 0x1p20}, {"GiB", 0x1p30}};
    const auto real = leading_number<double>(std::string_view(text).substr(text.starts_with('+') ? 1 : 0));
    for (const auto& [unit, factor] : units) {
        if (!real || real->second != unit) continue;
        const double bytes = real->first * factor;
        if (bytes >= 0 && bytes < 0x1p62 && (!unit.empty() || std::trunc(bytes) == bytes))
            return static_cast<std::uint64_t>(std::ceil(bytes));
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
    if (const std::optional<Duration> duration = parse_go_duration(text)) return *duration;
    return Error{Code::invalid_argument, "'" + text + "' is not a time such as 50ms, 5s, 2m or 24h"};
}

}  // namespace kvbus
