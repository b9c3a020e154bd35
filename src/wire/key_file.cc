#include "wire/key_file.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <utility>

#include "base/saved_text.h"
#include "wire/auth.h"
#include "wire/members.h"
#include "wire/tcp_url.h"

namespace kvbus::wire {
namespace {

struct KeyLine {
    std::string_view name;
    std::string KeyFile::*value;
    bool is_required;
};

constexpr KeyLine key_lines[] = {{"root", &KeyFile::root_key, false},
                                 {"server-key", &KeyFile::server_key, true},
                                 {"next-server-key", &KeyFile::next_server_key, false},
                                 {"server-secret-key", &KeyFile::server_secret_key, false},
                                 {"public-key", &KeyFile::public_key, true},
                                 {"secret-key", &KeyFile::secret_key, true}};

std::string toml_string(std::string_view text) {
    std::string quoted = "\"";
    for (const char each : text) {
        if (each == '"' || each == '\\') quoted += '\\';
        quoted += each;
    }
    return quoted + '"';
}

std::string toml_list(const std::vector<std::string>& items) {
    std::string list;
    for (const std::string& item : items)
        list += (list.empty() ? "" : ", ") + toml_string(item);
    return "[" + list + "]";
}

// Takes words off the front of a text. Blanks, line ends and comments stand between them.
class KeyText {
  public:
    explicit KeyText(std::string_view text) : all_(text), rest_(text) {}

    [[nodiscard]] bool is_done() {
        skip();
        return rest_.empty();
    }
    [[nodiscard]] std::size_t line() const {
        return 1 +
               static_cast<std::size_t>(std::ranges::count(all_.substr(0, all_.size() - rest_.size()), '\n'));
    }

    bool take(char sign) {
        const bool is_there = !is_done() && rest_.front() == sign;
        if (is_there) rest_.remove_prefix(1);
        return is_there;
    }

    std::string_view word() {
        skip();
        const std::string_view word =
            rest_.substr(0, rest_.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-"));
        rest_.remove_prefix(word.size());
        return word;
    }

    std::optional<std::string> string() {
        const char quote = take('"') ? '"' : take('\'') ? '\'' : '\0';
        std::string text;
        for (std::size_t at = 0; quote != '\0' && at < rest_.size() && rest_[at] != '\n'; ++at) {
            if (rest_[at] == quote) {
                rest_.remove_prefix(at + 1);
                return text;
            }
            if (rest_[at] == '\\' && quote == '"' && at + 1 < rest_.size()) ++at;
            text += rest_[at];
        }
        return std::nullopt;
    }

    std::optional<std::vector<std::string>> list() {
        if (!take('[')) return std::nullopt;
        std::vector<std::string> items;
        for (bool may_go_on = true; !take(']'); may_go_on = take(',')) {
            auto item = may_go_on ? string() : std::nullopt;
            if (!item) return std::nullopt;
            items.push_back(std::move(*item));
        }
        return items;
    }

  private:
    void skip() {
        constexpr std::string_view no_break_space = "\xc2\xa0";
        while (!rest_.empty()) {
            std::size_t bytes = std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size());
            if (rest_.front() == '#') bytes = std::min(rest_.find_first_of("\r\n"), rest_.size());
            if (rest_.starts_with(no_break_space)) bytes = no_break_space.size();
            if (bytes == 0) return;
            rest_.remove_prefix(bytes);
        }
    }

    std::string_view all_;
    std::string_view rest_;
};

bool take_nodes(KeyText& text, std::vector<NamedKey>& nodes) {
    const auto items = text.list();
    if (!items) return false;
    for (const std::string& item : *items) {
        const std::size_t equals = item.find('=');
        if (equals == std::string::npos) return false;
        nodes.push_back({item.substr(0, equals), item.substr(equals + 1)});
        if (!is_member_name(nodes.back().name) || !is_key_text(nodes.back().key)) return false;
    }
    return true;
}

bool is_number(std::string_view digits, std::uint64_t& number) {
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), number);
    return error == std::errc{} && end == digits.end();
}

// Returns "" on success, and otherwise a description of the expected value.
std::string_view take_value(KeyText& text, std::string_view name, KeyFile& file) {
    if (const auto* line = std::ranges::find(key_lines, name, &KeyLine::name); line != std::end(key_lines)) {
        file.*line->value = text.string().value_or("");
        return is_key_text(file.*line->value) ? "" : "a key of 40 characters in quotes";
    }
    if (name == "name") {
        file.name = text.string().value_or("");
        return is_user_name(file.name) ? "" : "a name in quotes";
    }
    if (name == "endpoints") {
        const auto is_url = [](const std::string& url) { return tcp_url_of(url).has_value(); };
        const auto urls = text.list();
        if (urls) file.endpoints = *urls;
        return urls && std::ranges::all_of(*urls, is_url) ? "" : R"(a list such as ["tcp://10.0.0.1:4370"])";
    }
    if (name == "nodes") return take_nodes(text, file.nodes) ? "" : R"(a list such as ["n1=KEY"])";
    if (name == "auth-revision") return is_number(text.word(), file.auth_revision) ? "" : "a number";
    if (name == "cluster")  // TOML's numbers end at 63 bits
        return is_number(text.string().value_or(""), file.cluster.value) ? "" : "a number in quotes";
    return "left out: a key file has no such line";
}

Error no_key_file(const std::string& why) {
    return {Code::invalid_argument, why + "; copy the file again, whole, as kvctl wrote it"};
}

}  // namespace

std::string text_of(const KeyFile& file) {
    std::string text = std::string("# The key of a ") + (file.is_of_node() ? "node" : "user") +
                       " of a kvbus cluster. It is secret: chmod 600.\nname = " + toml_string(file.name) +
                       "\n";
    if (!file.endpoints.empty()) text += "endpoints = " + toml_list(file.endpoints) + "\n";
    std::vector<std::string> nodes;
    nodes.reserve(file.nodes.size());
    for (const NamedKey& node : file.nodes)
        nodes.push_back(node.name + "=" + node.key);
    if (!nodes.empty()) text += "nodes = " + toml_list(nodes) + "\n";
    if (file.cluster) text += "cluster = " + toml_string(std::to_string(file.cluster.value)) + "\n";
    if (file.auth_revision != 0) text += "auth-revision = " + std::to_string(file.auth_revision) + "\n";
    for (const KeyLine& line : key_lines)
        if (!(file.*line.value).empty())
            text += std::string(line.name) + " = " + toml_string(file.*line.value) + "\n";
    return text;
}

Result<KeyFile> parse_key_file(std::string_view bytes) {
    const Result<std::string> decoded = decode_saved_text(bytes);
    if (!decoded) return decoded.error();
    KeyFile file;
    std::set<std::string_view> seen;
    for (KeyText text(*decoded); !text.is_done();) {
        const std::string place = "line " + std::to_string(text.line()) + ": ";
        const std::string_view name = text.word();
        if (name.empty() || !text.take('=')) return no_key_file(place + "not of the form name = \"value\"");
        const std::string next_before = file.next_server_key;
        if (const std::string_view wanted = take_value(text, name, file); !wanted.empty())
            return no_key_file(place + std::string(name) + " must be " + std::string(wanted));
        // People add this line by hand, also where kvctl has added it.
        const bool is_repeated = name == "next-server-key" && file.next_server_key == next_before;
        if (!seen.insert(name).second && !is_repeated)
            return no_key_file(place + std::string(name) + " is there twice");
    }
    for (const KeyLine& line : key_lines)
        if (line.is_required && !seen.contains(line.name))
            return no_key_file("it has no " + std::string(line.name));
    return file;
}

}  // namespace kvbus::wire
