// Bounds on time and throughput hold only on an idle machine. `tools/test --long` checks them, one test at a
// time; in the other tiers the same tests check everything else.
#pragma once

#include <cstdlib>

namespace kvbus {

[[nodiscard]] inline bool bounds_speed() {
    return std::getenv("KVBUS_TEST_SPEED") != nullptr;
}

}  // namespace kvbus
