// A structured value as a tree, and its forms as text. Pure. A tree keeps the order and the duplicates of
// members, and all digits of numbers. Decoders keep it within the limits below, which bound all recursion.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kvbus::kvctl::values {

constexpr std::size_t depth_max = 64, nodes_max = 250'000;

struct Node {
    // A literal is a number, true, false or null. The text of a hidden node is compared, but never printed.
    enum class Type : std::uint8_t { object, list, string, literal, hidden };
    Type type = Type::object;
    std::string text{};
    std::string name{};  // within an object
    std::vector<Node> children{};

    bool operator==(const Node&) const = default;
    [[nodiscard]] const Node* find(std::string_view member) const;
    // Empty unless the member is a string.
    [[nodiscard]] std::string string_at(std::string_view member) const;
};

// Returns none unless the text is a JSON object or array within the limits. `depth` is that of the place
// where the tree will stand, and its nodes are deducted from `nodes_left`.
[[nodiscard]] std::optional<Node> tree_of_json(std::string_view text, std::size_t depth,
                                               std::size_t& nodes_left);

// Each text has its control characters escaped, so it is safe for a terminal.
[[nodiscard]] std::string json_of(const Node& node);
[[nodiscard]] std::string yaml_of(const Node& node);
[[nodiscard]] std::string leaf_text(const Node& leaf);  // of a node without children, in one line

}  // namespace kvbus::kvctl::values
