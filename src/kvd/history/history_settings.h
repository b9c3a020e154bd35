// The settings of the history on disk. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/error.h>

#include "base/time.h"

namespace kvbus::kvd {

struct DiskHistorySettings {
    enum class Mode : std::uint8_t {
        automatic,  // On in a new data directory, and in one that has such a history.
        on,
        off,  // Existing files are still read, and expire.
    };
    Mode mode = Mode::automatic;
    Duration age_max = std::chrono::hours{7 * 24};
    std::optional<std::uint64_t> bytes_max{};  // None: it depends on the disk.
    std::vector<std::string> skipped_prefixes{};
};

// Takes the texts of disk-history and disk-history-skip. Errors: invalid_argument.
[[nodiscard]] Result<DiskHistorySettings> parse_disk_history(const std::string& setting,
                                                             const std::string& skipped_prefixes);

}  // namespace kvbus::kvd
