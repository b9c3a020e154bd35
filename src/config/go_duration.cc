#include "config/go_duration.h"

#include <algorithm>
#include <cmath>

#include "config/setting_values.h"

namespace kvbus {
namespace {

struct Unit {
    std::string_view name;
    double nanoseconds;
};
constexpr Unit units[] = {{"ns", 1},  {"us", 1e3}, {"\u00b5s", 1e3}, {"ms", 1e6},
                          {"s", 1e9}, {"m", 60e9}, {"h", 3600e9},    {"d", 86'400e9}};
constexpr double nanoseconds_max = 4.3e18;  // 2^32 seconds
constexpr double ten_years = 3650 * 86'400e9;

std::optional<double> nanoseconds_in(std::string_view text) {
    if (text == "0") return 0;
    if (text.empty()) return std::nullopt;
    double total = 0;
    while (!text.empty()) {
        const std::size_t digits = text.find_first_not_of("0123456789.");
        const auto number = leading_number<double>(text.substr(0, digits));
        if (!number || !number->second.empty() || digits == text.npos) return std::nullopt;
        text.remove_prefix(digits);

        const std::string_view name = text.substr(0, text.find_first_of("0123456789."));
        const Unit* unit = std::ranges::find(units, name, &Unit::name);
        if (unit == std::end(units)) return std::nullopt;
        total += number->first * unit->nanoseconds;
        text.remove_prefix(name.size());
    }
    return total;
}

}  // namespace

std::optional<Duration> parse_go_duration(std::string_view text) {
    const std::optional<double> total = nanoseconds_in(text);
    if (!total || *total > nanoseconds_max) return std::nullopt;
    return Duration{std::llround(*total)};
}

std::optional<Duration> parse_any_go_duration(std::string_view text) {
    const bool is_negative = text.starts_with('-');
    const auto total = nanoseconds_in(text.substr(is_negative || text.starts_with('+') ? 1 : 0));
    if (!total) return std::nullopt;
    return Duration{std::llround(std::min(*total, ten_years))} * (is_negative ? -1 : 1);
}

}  // namespace kvbus
