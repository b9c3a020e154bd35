// Locates entries in the write-ahead log, from level 5 on. That log is append-only, so a truncation leaves
// the old entries in place, and begins a new *run* after them.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "base/ids.h"

namespace kvbus::wire {

struct WalPosition {
    std::uint64_t segment = 0;                                                  // 0 means none.
    std::uint64_t offset = 0;                                                   // Excludes trailers.
    friend auto operator<=>(const WalPosition&, const WalPosition&) = default;  // NOLINT(*-use-nullptr)
};

// The first batch with entries after `position` holds `first`. The run lasts until the next one begins.
struct LogRun {
    Index first;
    WalPosition position;
    friend bool operator==(const LogRun&, const LogRun&) = default;
};

void encode_log_runs(std::string& out, const std::vector<LogRun>& runs);  // Replaces `out`.
[[nodiscard]] Result<std::vector<LogRun>> decode_log_runs(std::string_view bytes);

}  // namespace kvbus::wire
