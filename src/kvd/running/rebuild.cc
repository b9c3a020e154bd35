#include "kvd/running/rebuild.h"

#include <chrono>
#include <cstdlib>
#include <string>

#include "base/log.h"
#include "base/own_program.h"
#include "kvd/exit_status.h"

namespace kvbus::kvd {
namespace {

constexpr const char* rebuilds_variable = "KVBUS_REBUILDS";
constexpr std::uint64_t quick_rebuilds_max = 3;
constexpr Duration rebuild_interval_min = std::chrono::hours{1};  // Applies after the quick rebuilds.

}  // namespace

std::uint64_t rebuild_count() {
    const char* count = std::getenv(rebuilds_variable);
    return count == nullptr ? 0 : std::strtoull(count, nullptr, 10);
}

bool may_rebuild(Duration since_last_start) {
    return rebuild_count() < quick_rebuilds_max || since_last_start >= rebuild_interval_min;
}

void rebuild(char* const* argv) {
    log_warn("the member starts again, to rebuild its state from its disk");
    finish_log();
    if (setenv(rebuilds_variable, std::to_string(rebuild_count() + 1).c_str(), 1) == 0) execute_again(argv);
    std::_Exit(exit_error);
}

}  // namespace kvbus::kvd
