#include "kvctl/text/json_records.h"

#include <utility>

#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

// Follows the strings and brackets of an object, from behind its opening brace.
struct JsonNesting {
    std::size_t depth = 1;
    bool in_string = false, escaped = false;

    void take(char byte) {
        if (std::exchange(escaped, false)) return;
        if (byte == '"') in_string = !in_string;
        if (in_string) {
            escaped = byte == '\\';
        } else if (byte == '{' || byte == '[') {
            ++depth;
        } else if (byte == '}' || byte == ']') {
            --depth;
        }
    }
};

bool ends_with_name(std::string_view object, std::string_view name) {
    return object.substr(0, object.find_last_not_of(": \t\r\n") + 1).ends_with(name);
}

bool separates_records(char byte) {
    constexpr std::string_view separators = " \t\r\n,\x1e";  // the last one: jq --seq
    for (const std::string_view bytes : {separators, byte_order_mark, dos_end_of_file})
        if (bytes.find(byte) != std::string_view::npos) return true;
    return false;
}

}  // namespace

std::optional<char> JsonRecords::next_byte() {
    const std::optional<char> byte = in_.next();
    if (byte == '\n') ++line_;
    return byte;
}

Error JsonRecords::refusal(const std::string& reason) const {
    return in_.error().value_or(Error{Code::invalid_argument, place() + reason});
}

// Returns nothing for the output of get, which is consumed up to its records or to its end.
Result<std::optional<std::string>> JsonRecords::rest_of_object() {
    std::string object = "{";
    object.reserve(usual_line_bytes);
    bool is_answer = !in_array_ && std::exchange(in_answer_, false);
    bool has_key = false;
    for (JsonNesting nesting; nesting.depth > 0;) {
        const std::optional<char> byte = next_byte();
        if (!byte) return refusal("it is no JSON: the input ends within this object; was it cut off?");
        if (nesting.in_string && byte == '\n')
            return refusal("it is no JSON: a string does not end on line " + std::to_string(line_ - 1));
        if (object.size() == record_bytes_max)
            return refusal("the object is longer than " + std::to_string(record_bytes_max) +
                           " bytes, which no key needs; is its } missing?");
        if (!in_array_ && !has_key && nesting.depth == 1 && !nesting.in_string) {
            has_key =
                byte == ':' && (ends_with_name(object, "\"key\"") || ends_with_name(object, "\"key_text\""));
            is_answer = is_answer || (byte == '{' && ends_with_name(object, "\"header\""));
            if (byte == '[' && ends_with_name(object, "\"kvs\"")) {
                in_array_ = in_answer_ = true;
                return std::optional<std::string>{};
            }
        }
        nesting.take(*byte);
        object += *byte;
    }
    return is_answer && !has_key ? std::nullopt : std::optional(std::move(object));
}

Result<std::optional<std::string>> JsonRecords::next() {
    while (const std::optional<char> byte = next_byte()) {
        if (separates_records(*byte)) continue;
        record_line_ = line_;
        if (byte == (in_array_ ? ']' : '[')) {
            in_array_ = !in_array_;
            if (!in_answer_) continue;
        } else if (byte != '{') {
            return refusal("it is no JSON object: it begins with " + go_quoted(std::string(1, *byte)) +
                           R"(; a key is written as {"key_text":"a","value_text":"1"})");
        }
        auto record = rest_of_object();
        if (!record.ok() || *record) return record;
    }
    if (in_array_ || in_.error())
        return refusal("it is no JSON: the input ends within an array; was it cut off?");
    return std::optional<std::string>{};
}

}  // namespace kvbus::kvctl
