#include "kvctl/go_duration.h"

#include <cstdint>

#include "config/go_duration.h"

namespace kvbus::kvctl {
namespace {

// 1234567 with 6 digits after the point is 1.234567; zeros at the end are left out.
std::string with_fraction(std::uint64_t number, int digits) {
    std::string text = std::to_string(number);
    const auto width = static_cast<std::size_t>(digits);
    if (text.size() <= width) text = std::string(width + 1 - text.size(), '0') + text;
    text = text.substr(0, text.size() - width) + "." + text.substr(text.size() - width);
    while (text.back() == '0')
        text.pop_back();
    if (text.back() == '.') text.pop_back();
    return text;
}

}  // namespace

std::optional<Duration> parse_duration(std::string_view text) {
    return parse_go_duration(text);
}

std::string format_duration(Duration duration) {
    auto nanoseconds = static_cast<std::uint64_t>(duration.count());
    constexpr std::uint64_t second = 1'000'000'000;
    if (nanoseconds == 0) return "0s";
    if (nanoseconds < 1'000) return std::to_string(nanoseconds) + "ns";
    if (nanoseconds < 1'000'000) return with_fraction(nanoseconds, 3) + "\u00b5s";
    if (nanoseconds < second) return with_fraction(nanoseconds, 6) + "ms";

    const std::uint64_t minutes = nanoseconds / (60 * second);
    std::string text;
    if (minutes >= 60) text += std::to_string(minutes / 60) + "h";
    if (minutes > 0) text += std::to_string(minutes % 60) + "m";
    return text + with_fraction(nanoseconds % (60 * second), 9) + "s";
}

}  // namespace kvbus::kvctl
