// Decodes and compares the two halves of the input as stored values, and reads the whole as a schema.
#include "unit/kvctl/value_checks.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace kvbus::kvctl::values;
    const std::string_view input(reinterpret_cast<const char*>(data), size);
    static const Decoder decoder(*parse_proto_text(sample_proto));
    check_any_values(decoder, input.substr(0, size / 2), input.substr(size / 2));
    check_any_values(decoder, "{}", input);
    (void)parse_proto_text(input);
    (void)parse_descriptor_set(input);
    return 0;
}
