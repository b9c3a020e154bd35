#include "config/go_duration.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace kvbus {
namespace {

struct Unit {
    std::string_view name;
    double nanoseconds;
};
constexpr Unit units[] = {{"ns", 1},  {"us", 1e3}, {"\u00b5s", 1e3}, {"ms", 1e6},
                          {"s", 1e9}, {"m", 60e9}, {"h", 3600e9},    {"d", 86'400e9}};
constexpr double nanoseconds_max = 4.3e18;  // 2^32 seconds

}  // namespace

std::optional<Duration> parse_go_duration(std::string_view text) {
    if (text == "0") return Duration{};
    if (text.empty()) return std::nullopt;
    double total = 0;
    while (!text.empty()) {
        const std::size_t digits = text.find_first_not_of("0123456789.");
        double number = 0;
        const auto [end, error] =
            std::from_chars(text.data(), text.data() + std::min(digits, text.size()), number);
        if (error != std::errc{} || digits == std::string_view::npos || end != text.data() + digits)
            return std::nullopt;
        text.remove_prefix(digits);

        const std::string_view name = text.substr(0, text.find_first_of("0123456789."));
        double factor = 0;
        for (const Unit& unit : units) {
            if (unit.name == name) factor = unit.nanoseconds;
        }
        if (factor == 0) return std::nullopt;
        total += number * factor;
        text.remove_prefix(name.size());
    }
    if (total > nanoseconds_max) return std::nullopt;
    return Duration{std::llround(total)};
}

}  // namespace kvbus
