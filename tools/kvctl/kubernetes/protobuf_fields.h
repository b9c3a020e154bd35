// The few fields of Kubernetes' protobuf messages that undo reads or changes. Their numbers never change.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace kvbus::kvctl::kubernetes {

struct ProtobufField {
    enum class Form : std::uint8_t { bytes, number, message, map };  // A map has strings as keys and values.

    std::uint64_t number;
    std::string_view name;
    Form form = Form::bytes;
    std::span<const ProtobufField> fields{};  // Of a message.
    bool is_repeated = false;
};

// Takes Object::type().
[[nodiscard]] std::span<const ProtobufField> fields_of(std::string_view type);
// Whether it is known which field of that type, if any, is the status.
[[nodiscard]] bool is_known_type(std::string_view type);

}  // namespace kvbus::kvctl::kubernetes
