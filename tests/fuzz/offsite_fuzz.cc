// Reads the input as an object, a name, a reply of S3, a profile file and a file of keys.
#include "unit/kvctl/offsite_checks.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    kvbus::kvctl::offsite::check_any_input({reinterpret_cast<const char*>(data), size}, {{1}});
    return 0;
}
