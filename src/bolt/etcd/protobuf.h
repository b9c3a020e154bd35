// Reads and writes protobuf messages that have only numbers and bytes, as etcd's snapshots and Kubernetes'
// objects do. With it kvctl needs no libprotobuf. Pure; the bytes are not trusted.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

namespace kvbus::bolt {

[[nodiscard]] Error damaged_record();

struct ProtobufField {
    std::uint64_t id;
    bool has_bytes;  // Otherwise the field is a varint.
    std::uint64_t number;
    std::string_view bytes;
};
// Removes the first field from `rest`. Returns none if it is cut off, or has another wire type.
[[nodiscard]] std::optional<ProtobufField> take_field(std::string_view& rest);

// The last value of each of the first fields, by field number.
struct ProtobufFields {
    std::array<std::uint64_t, 7> numbers{};
    std::array<std::string_view, 7> bytes{};
};
[[nodiscard]] Result<ProtobufFields> fields_in(std::string_view message);

// All values of a repeated field, in a message that fields_in() accepts.
[[nodiscard]] std::vector<std::string_view> repeated_in(std::string_view message, std::uint64_t field);

void append_varint(std::string& out, std::uint64_t number);
void append_number_field(std::string& out, std::uint64_t field, std::uint64_t number);  // Omits a 0.
void append_bytes_field(std::string& out, std::uint64_t field, std::string_view bytes);
// Appends what precedes the bytes of such a field.
void append_bytes_head(std::string& out, std::uint64_t field, std::size_t size);

}  // namespace kvbus::bolt
