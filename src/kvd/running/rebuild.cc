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
constexpr Duration rebuild_interval_min = std::chrono::hours{1};  // It applies after the quick ones.

[[noreturn]] void start_again(char* const* argv, const std::string& why, std::uint64_t rebuilds) {
    log_warn(why);
    finish_log();
    if (setenv(rebuilds_variable, std::to_string(rebuilds).c_str(), 1) == 0) execute_again(argv);
    std::_Exit(exit_error);
}

}  // namespace

std::uint64_t rebuild_count() {
    const char* count = std::getenv(rebuilds_variable);
    return count == nullptr ? 0 : std::strtoull(count, nullptr, 10);
}

bool may_rebuild(Duration since_last_start) {
    return rebuild_count() < quick_rebuilds_max || since_last_start >= rebuild_interval_min;
}

void rebuild(char* const* argv) {
    start_again(argv, "the member starts again, to rebuild its state from its disk", rebuild_count() + 1);
}

void start_again_with_state(char* const* argv) {
    start_again(argv, "the leader's snapshot has not come; the member starts again, and loads its own state",
                rebuild_count());
}

bool has_started_itself() {
    return std::getenv(rebuilds_variable) != nullptr;
}

}  // namespace kvbus::kvd
