#include "bolt/etcd/protobuf.h"

namespace kvbus::bolt {
namespace {

std::optional<std::uint64_t> take_varint(std::string_view& rest) {
    std::uint64_t number = 0;
    for (int shift = 0; shift < 64 && !rest.empty(); shift += 7) {
        const auto byte = static_cast<unsigned char>(rest.front());
        rest.remove_prefix(1);
        number |= std::uint64_t{byte & 0x7fU} << shift;
        if (byte < 0x80) return number;
    }
    return std::nullopt;
}

}  // namespace

void append_varint(std::string& out, std::uint64_t number) {
    for (; number >= 0x80; number >>= 7)
        out += static_cast<char>(number | 0x80);
    out += static_cast<char>(number);
}

std::optional<ProtobufField> take_field(std::string_view& rest) {
    const auto tag = take_varint(rest), number = take_varint(rest);
    if (!tag || !number || (*tag % 8 != 0 && (*tag % 8 != 2 || *number > rest.size()))) return std::nullopt;
    const std::string_view bytes = rest.substr(0, *tag % 8 == 2 ? *number : 0);
    rest.remove_prefix(bytes.size());
    return ProtobufField{*tag / 8, *tag % 8 == 2, *number, bytes};
}

Error damaged_record() {
    return {Code::damaged, "a record of the snapshot makes no sense; save it again"};
}

Result<ProtobufFields> fields_in(std::string_view message) {
    ProtobufFields fields;
    while (!message.empty()) {
        const std::optional<ProtobufField> field = take_field(message);
        if (!field) return damaged_record();
        if (field->id >= fields.numbers.size()) continue;
        fields.numbers[field->id] = field->number;
        fields.bytes[field->id] = field->bytes;
    }
    return fields;
}

std::vector<std::string_view> repeated_in(std::string_view message, std::uint64_t field) {
    std::vector<std::string_view> values;
    while (const std::optional<ProtobufField> next = take_field(message))
        if (next->id == field) values.push_back(next->bytes);
    return values;
}

void append_number_field(std::string& out, std::uint64_t field, std::uint64_t number) {
    if (number == 0) return;
    append_varint(out, 8 * field);
    append_varint(out, number);
}

void append_bytes_head(std::string& out, std::uint64_t field, std::size_t size) {
    append_varint(out, 8 * field + 2);
    append_varint(out, size);
}

void append_bytes_field(std::string& out, std::uint64_t field, std::string_view bytes) {
    append_bytes_head(out, field, bytes.size());
    out += bytes;
}

}  // namespace kvbus::bolt
