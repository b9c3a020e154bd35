// Reads Kubernetes' generated.proto files.
#include <algorithm>
#include <cctype>

#include "kvctl/parse_text.h"
#include "kvctl/values/schema.h"

namespace kvbus::kvctl::values {
namespace {

class ProtoParser {
  public:
    explicit ProtoParser(std::string_view text) : text_(text), rest_(text) {}

    Result<Schema> parse() && {
        for (std::string_view word = next(); !word.empty(); word = next()) {
            if (statement(word)) continue;
            const auto line = 1 + std::ranges::count(text_.substr(0, text_.size() - rest_.size()), '\n');
            return Error{Code::invalid_argument,
                         "line " + std::to_string(line) +
                             " is not as Kubernetes generates it; use a file of protoc --descriptor_set_out"};
        }
        return std::move(schema_);
    }

  private:
    static bool is_word_part(unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '.'; }

    std::string_view take(std::size_t size) {
        const std::string_view taken = rest_.substr(0, size);
        rest_.remove_prefix(taken.size());
        return taken;
    }

    // Returns a word, a string or one other character, and nothing at the end.
    std::string_view next() {
        while (true) {
            take(rest_.find_first_not_of(" \t\r\n"));
            if (rest_.starts_with("//"))
                take(rest_.find_first_of("\r\n"));
            else if (rest_.starts_with("/*"))
                take(std::min(rest_.find("*/", 2), rest_.size()) + 2);
            else
                break;
        }
        if (rest_.starts_with('"')) return take(std::min(rest_.find('"', 1), rest_.size()) + 1);
        const auto size =
            static_cast<std::size_t>(std::ranges::find_if_not(rest_, is_word_part) - rest_.begin());
        return take(std::max<std::size_t>(size, 1));
    }

    bool skip_to(std::string_view end) {
        for (std::string_view word = next(); !word.empty(); word = next())
            if (word == end) return true;
        return false;
    }

    bool statement(std::string_view word) {
        if (word == "syntax" || word == "import" || word == "option") return skip_to(";");
        if (word == "package") {
            package_.assign(".").append(next());
            return next() == ";";
        }
        if (word != "message") return false;
        const std::string message = package_ + "." + std::string(next());
        schema_.try_emplace(message);
        if (next() != "{") return false;
        while ((word = next()) != "}")
            if (!field(message, word)) return false;
        return true;
    }

    // Messages are exported Go types, so only scalars are in lower case. Older releases write no leading dot.
    std::string next_type() {
        std::string type(next());
        if (type.find('.') != std::string::npos) return type.starts_with('.') ? type : "." + type;
        return std::isupper(static_cast<unsigned char>(type[0])) != 0 ? package_ + "." + type : type;
    }

    bool field(const std::string& message, std::string_view label) {
        if (label == "reserved" || label == "option") return skip_to(";");
        if (label == "map" ? next() != "<" : label != "optional" && label != "repeated") return false;
        std::string type = next_type();
        if (label == "map") {
            if (next() != ",") return false;
            MessageType entry{{{1, {"key", type}}, {2, {"value", next_type()}}}, true};
            if (next() != ">") return false;
            type = message + "." + std::to_string(schema_.size());
            schema_[type] = std::move(entry);
        }
        const std::string name(next());
        const std::optional<std::uint64_t> number = next() == "=" ? parse_decimal(next()) : std::nullopt;
        if (!number) return false;
        schema_[message].fields[*number] = {name, type, label != "optional"};
        const std::string_view end = next();
        return end == ";" || (end == "[" && skip_to(";"));
    }

    std::string_view text_, rest_;
    std::string package_;
    Schema schema_;
};

}  // namespace

Result<Schema> parse_proto_text(std::string_view text) {
    return ProtoParser(text).parse();
}

}  // namespace kvbus::kvctl::values
