// Reads protobuf messages that have only numbers and bytes, as the items of etcd's snapshots do. With it
// kvctl needs no libprotobuf. Pure; the bytes are not trusted.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

namespace kvbus::bolt {

[[nodiscard]] Error damaged_record();

// The last value of each of the first fields, by field number.
struct ProtobufFields {
    std::array<std::uint64_t, 7> numbers{};
    std::array<std::string_view, 7> bytes{};
};
[[nodiscard]] Result<ProtobufFields> fields_in(std::string_view message);

// All values of a repeated field, in a message that fields_in() accepts.
[[nodiscard]] std::vector<std::string_view> repeated_in(std::string_view message, std::uint64_t field);

}  // namespace kvbus::bolt
