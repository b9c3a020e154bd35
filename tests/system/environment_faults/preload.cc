#include "system/environment_faults/preload.h"

namespace kvbus {

std::string preload(const std::string& name) {
    return "LD_PRELOAD=" KVBUS_TEST_PRELOADS "/libpreload_" + name + ".so";
}

}  // namespace kvbus
