#include "kvd/history/history_settings.h"

#include "config/setting_values.h"

namespace kvbus::kvd {

// A bare number could be a time or a size, so each bound needs its unit.
Result<DiskHistorySettings> parse_disk_history(const std::string& setting,
                                               const std::string& skipped_prefixes) {
    using enum DiskHistorySettings::Mode;
    DiskHistorySettings settings{.skipped_prefixes = nonempty_items(skipped_prefixes)};
    if (setting == "auto") return settings;
    settings.mode = setting == "off" || setting == "false" ? off : on;
    if (settings.mode == off || setting == "on" || setting == "true") return settings;

    const Error invalid{Code::invalid_argument,
                        "--disk-history: '" + setting +
                            "' is not auto, on, off, or bounds such as 720h, 10GiB or 720h,10GiB. Each bound "
                            "needs its unit, and a size is at least 1MiB"};
    bool has_age = false;
    for (const std::string_view item : list_items(setting)) {
        const std::string bound(item);
        if (const auto age = parse_duration(bound);
            age && *age > Duration{} && !std::exchange(has_age, true)) {
            settings.age_max = *age;
        } else if (const auto bytes = parse_bytes(bound);
                   bytes && *bytes >= 1 << 20 && bound.ends_with('B') && !settings.bytes_max) {
            settings.bytes_max = *bytes;
        } else {
            return invalid;
        }
    }
    if (!has_age && !settings.bytes_max) return invalid;
    return settings;
}

}  // namespace kvbus::kvd
