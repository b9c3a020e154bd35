// Decodes and compares the two halves of the input as stored values, and reads the whole as a schema and as
// an object to undo.
#include "base/check.h"
#include "kvctl/kubernetes/object.h"
#include "unit/kvctl/value_checks.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace kvbus::kvctl::values;
    const std::string_view input(reinterpret_cast<const char*>(data), size);
    static const Decoder decoder(*parse_proto_text(sample_proto));
    check_any_values(decoder, input.substr(0, size / 2), input.substr(size / 2));
    check_any_values(decoder, "{}", input);
    (void)parse_proto_text(input);
    (void)parse_descriptor_set(input);
    if (const auto object = kvbus::kvctl::kubernetes::parse_object(input)) {
        const std::string encoded = encode(*object);
        const auto again = kvbus::kvctl::kubernetes::parse_object(encoded);
        KV_CHECK(again && encode(*again) == encoded);
    }
    return 0;
}
