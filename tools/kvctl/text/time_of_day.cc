#include "kvctl/text/time_of_day.h"

#include <algorithm>
#include <ctime>
#include <string>

namespace kvbus::kvctl {

std::optional<std::chrono::milliseconds> parse_time_of_day(std::string_view text) {
    std::string whole(text);
    std::ranges::replace(whole, ' ', 'T');
    std::tm time{};
    const char* rest = strptime(whole.c_str(), "%Y-%m-%dT%H:%M", &time);
    if (rest != nullptr && *rest == ':') rest = strptime(rest, ":%S", &time);
    const std::chrono::year_month_day day =
        std::chrono::year{time.tm_year + 1900} / (time.tm_mon + 1) / time.tm_mday;
    if (rest == nullptr || !day.ok() || time.tm_year < 70) return std::nullopt;
    std::chrono::milliseconds fraction{};
    if (*rest == '.') {
        for (int unit = 100; *++rest >= '0' && *rest <= '9'; unit /= 10)
            fraction += std::chrono::milliseconds{unit * (*rest - '0')};
    }
    if (*rest == '\0') {
        time.tm_isdst = -1;
        return std::chrono::seconds{std::mktime(&time)} + fraction;
    }
    if (*rest == 'T') ++rest;  // the blank before the zone, as date(1) has it
    std::tm zone{};
    rest = strptime(std::string_view(rest) == "UTC" ? "Z" : rest, "%z", &zone);
    if (rest == nullptr || *rest != '\0') return std::nullopt;
    return std::chrono::seconds{timegm(&time) - zone.tm_gmtoff} + fraction;
}

}  // namespace kvbus::kvctl
