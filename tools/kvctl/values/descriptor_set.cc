// Reads a FileDescriptorSet. The numbers are those of google/protobuf/descriptor.proto.
#include "bolt/etcd/protobuf.h"
#include "kvctl/values/schema.h"
#include "kvctl/values/tree.h"

namespace kvbus::kvctl::values {
namespace {

constexpr std::size_t set_file = 1, file_package = 2, file_message = 4;
constexpr std::size_t message_name = 1, message_field = 2, message_nested = 3, message_options = 7,
                      option_map_entry = 7;
constexpr std::size_t field_name = 1, field_number = 3, field_label = 4, field_type = 5, field_type_name = 6;
constexpr std::uint64_t label_repeated = 3;

std::string type_in(const bolt::ProtobufFields& field) {
    switch (field.numbers[field_type]) {
        case 4:
            return "uint64";
        case 8:
            return "bool";
        case 9:
            return "string";
        case 11:
            return std::string(field.bytes[field_type_name]);
        case 12:
            return "bytes";
        default:
            return "int64";
    }
}

bool add_message(Schema& schema, const std::string& scope, std::string_view bytes, std::size_t depth) {
    const auto head = bolt::fields_in(bytes);
    if (!head || depth > depth_max) return false;
    const std::string name = scope + "." + std::string(head->bytes[message_name]);
    MessageType& message = schema[name];
    for (const std::string_view each : bolt::repeated_in(bytes, message_field)) {
        const auto field = bolt::fields_in(each);
        if (!field) return false;
        message.fields[field->numbers[field_number]] = {std::string(field->bytes[field_name]),
                                                        type_in(*field),
                                                        field->numbers[field_label] == label_repeated};
    }
    for (std::string_view options : bolt::repeated_in(bytes, message_options))
        while (const auto option = bolt::take_field(options))
            if (option->id == option_map_entry) message.is_map_entry = option->number != 0;
    for (const std::string_view nested : bolt::repeated_in(bytes, message_nested))
        if (!add_message(schema, name, nested, depth + 1)) return false;
    return true;
}

}  // namespace

Result<Schema> parse_descriptor_set(std::string_view bytes) {
    const Error wrong{Code::invalid_argument,
                      "this is neither a directory nor a file of protoc --descriptor_set_out"};
    if (!bolt::fields_in(bytes)) return wrong;
    Schema schema;
    for (const std::string_view file : bolt::repeated_in(bytes, set_file)) {
        const auto head = bolt::fields_in(file);
        if (!head) return wrong;
        const std::string package(head->bytes[file_package]);
        for (const std::string_view message : bolt::repeated_in(file, file_message))
            if (!add_message(schema, package.empty() ? "" : "." + package, message, 0)) return wrong;
    }
    if (schema.empty()) return wrong;
    return schema;
}

}  // namespace kvbus::kvctl::values
