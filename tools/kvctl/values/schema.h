// The names and types of the fields of protobuf messages. This does without libprotobuf, whose initializers
// would run at every start of kvctl. Pure, except for read_schema(); the input is not trusted.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus::kvctl::values {

struct FieldType {
    std::string name;
    std::string type;  // a scalar such as "int32", or the full name of a message, with a leading dot
    bool is_repeated = false;
};

struct MessageType {
    std::map<std::uint64_t, FieldType> fields;
    bool is_map_entry = false;  // its key is field 1, and its value field 2
};

// The messages by their full names.
using Schema = std::map<std::string, MessageType, std::less<>>;

// Reads the part of the language that Kubernetes' generator writes: flat messages. An error names the line.
[[nodiscard]] Result<Schema> parse_proto_text(std::string_view text);

// Reads the output of `protoc --descriptor_set_out`.
[[nodiscard]] Result<Schema> parse_descriptor_set(std::string_view bytes);

// Reads a descriptor set, or all files named generated.proto below a directory. An error names the file.
[[nodiscard]] Result<Schema> read_schema(const std::string& path);

}  // namespace kvbus::kvctl::values
