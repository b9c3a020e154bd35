#include "migration/progress.h"

#include <fmt/format.h>

#include "base/log.h"

namespace kvbus::migration {

void Progress::at(std::uint64_t count, std::uint64_t total) {
    const Instant now = monotonic_now();
    if (now - logged_ < std::chrono::seconds{2}) return;
    logged_ = now;
    log_info(fmt::format("{} of {} {}", count, total, what_));
}

}  // namespace kvbus::migration
