#include "kvctl/values/tree.h"

#include <algorithm>
#include <cctype>

#include "base/text.h"
#include "kvctl/json_object.h"

namespace kvbus::kvctl::values {
namespace {

// Returns true only if YAML certainly reads the unquoted text as the same string.
bool is_plain(std::string_view text) {
    const auto is_safe = [](unsigned char c) {
        return c < 0x80 &&
               (std::isalnum(c) != 0 ||
                std::string_view("_./:@=+- ").find(static_cast<char>(c)) != std::string_view::npos);
    };
    if (text.empty() || !std::ranges::all_of(text, is_safe)) return false;
    if (std::isalpha(text.front()) == 0 && text.front() != '/') return false;
    if (text.ends_with(' ') || text.ends_with(':') || text.find(": ") != std::string::npos) return false;
    constexpr std::string_view words[] = {"true", "false", "null", "yes", "no", "on", "off", "y", "n"};
    return std::ranges::find(words, lower_case(text)) == std::end(words);
}

std::string yaml_string(const std::string& text) {
    return is_plain(text) ? text : go_quoted(text);
}

// Each line of a block is indented, so deep blocks would multiply the size of the value.
bool fits_block(const Node& node, std::size_t indent) {
    constexpr std::size_t block_indent_max = 24;
    const std::string& text = node.text;
    return node.type == Node::Type::string && indent <= block_indent_max &&
           text.find('\n') != std::string::npos && text.find_first_of(" \t\n") != 0 &&
           !text.ends_with("\n\n") && printable_lines(text) == text;
}

void append_block(std::string& out, std::string_view text, std::size_t indent) {
    out += text.ends_with('\n') ? "|\n" : "|-\n";
    while (!text.empty()) {
        const std::string_view line = text.substr(0, text.find('\n'));
        out.append(line.empty() ? 0 : indent, ' ').append(line) += '\n';
        text.remove_prefix(std::min(text.size(), line.size() + 1));
    }
}

// The first line is already indented.
void append_yaml(std::string& out, const Node& node, std::size_t indent) {
    if (fits_block(node, indent)) return append_block(out, node.text, indent);
    if (node.children.empty())
        out += (node.type == Node::Type::string ? yaml_string(node.text) : leaf_text(node)) + "\n";
    for (const Node& child : node.children) {
        if (&child != node.children.data()) out.append(indent, ' ');
        if (node.type == Node::Type::list)
            out += "- ";
        else
            out += yaml_string(child.name) +
                   (child.children.empty() ? ": " : ":\n" + std::string(indent + 2, ' '));
        append_yaml(out, child, indent + 2);
    }
}

}  // namespace

const Node* Node::find(std::string_view member) const {
    const auto found = std::ranges::find(children, member, &Node::name);
    return found == children.end() ? nullptr : &*found;
}

std::string Node::string_at(std::string_view member) const {
    const Node* found = find(member);
    return found != nullptr && found->type == Type::string ? found->text : "";
}

std::string json_of(const Node& node) {
    if (node.type == Node::Type::literal) return node.text;
    if (node.type == Node::Type::string) return json_string(node.text);
    if (node.type == Node::Type::hidden) return json_string(leaf_text(node));
    if (node.type == Node::Type::list) return json_array(node.children, json_of);
    JsonObject object;
    for (const Node& child : node.children)
        object.add_raw(child.name, json_of(child));
    return object.text();
}

std::string yaml_of(const Node& node) {
    std::string out;
    append_yaml(out, node, 0);
    return out;
}

std::string leaf_text(const Node& leaf) {
    if (leaf.type == Node::Type::hidden) return "(hidden)";
    return leaf.type == Node::Type::string ? go_quoted(leaf.text) : json_of(leaf);
}

}  // namespace kvbus::kvctl::values
