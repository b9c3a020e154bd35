// Where the entries stand in the write-ahead log, as a node stores it from level 5 on. That log is only ever
// appended to, so a truncation leaves the old entries there, and begins a new run behind them.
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
    std::uint64_t segment = 0;                                                  // its number; 0: none
    std::uint64_t offset = 0;                                                   // in its content
    friend auto operator<=>(const WalPosition&, const WalPosition&) = default;  // NOLINT(*-use-nullptr)
};

// The next batch with entries behind `position` holds `first`. The entries that follow are the log, up to the
// next run.
struct LogRun {
    Index first;
    WalPosition position;
    friend bool operator==(const LogRun&, const LogRun&) = default;
};

void encode_log_runs(std::string& out, const std::vector<LogRun>& runs);  // replaces `out`
[[nodiscard]] Result<std::vector<LogRun>> decode_log_runs(std::string_view bytes);

}  // namespace kvbus::wire
