// Finds and reads the files of a schema.
#include <filesystem>

#include "base/saved_text.h"
#include "kvctl/input.h"
#include "kvctl/values/schema.h"

namespace kvbus::kvctl::values {
namespace {

constexpr std::uintmax_t schema_file_bytes_max = 64 << 20;

Result<Schema> parse_saved_proto(std::string_view bytes) {
    const Result<std::string> text = decode_saved_text(bytes);
    return text ? parse_proto_text(*text) : text.error();
}

Result<Schema> read_schema_file(const std::string& path, Result<Schema> (*parse)(std::string_view)) {
    std::error_code error;
    const std::uintmax_t size = std::filesystem::file_size(path, error);
    if (error) return Error{Code::invalid_argument, path + " cannot be read: " + error.message()};
    if (size > schema_file_bytes_max)
        return Error{Code::invalid_argument, path + " is too large for a schema"};
    Result<std::ifstream> file = open_input(path);
    const Result<std::string> bytes = file ? read_to_end(*file, path) : file.error();
    if (!bytes) return bytes.error();
    Result<Schema> schema = parse(*bytes);
    if (!schema) return Error{schema.error().code, path + ": " + schema.error().message};
    return schema;
}

}  // namespace

Result<Schema> read_schema(const std::string& path) {
    std::error_code error;
    if (!std::filesystem::is_directory(path, error)) return read_schema_file(path, parse_descriptor_set);
    Schema schema;
    for (std::filesystem::recursive_directory_iterator file(path, error), end; file != end;
         file.increment(error)) {
        if (file->path().filename() != "generated.proto") continue;
        Result<Schema> part = read_schema_file(file->path(), parse_saved_proto);
        if (!part) return part;
        schema.merge(*part);
    }
    if (error) return Error{Code::invalid_argument, path + " cannot be read: " + error.message()};
    if (schema.empty())
        return Error{Code::invalid_argument, path + " contains no generated.proto with a message"};
    return schema;
}

}  // namespace kvbus::kvctl::values
