// Builds a tree from the events of the JSON parser, whose own tree would round large numbers.
#include <utility>

#include <nlohmann/json.hpp>

#include "kvctl/values/tree.h"

namespace kvbus::kvctl::values {
namespace {

class TreeBuilder final : public nlohmann::json::json_sax_t {
  public:
    TreeBuilder(std::size_t depth, std::size_t& nodes_left) : depth_(depth), nodes_left_(nodes_left) {}

    [[nodiscard]] Node take() { return std::move(root_.children.front()); }

    bool null() override { return add(Node::Type::literal, "null"); }
    bool boolean(bool value) override { return add(Node::Type::literal, value ? "true" : "false"); }
    bool number_integer(std::int64_t value) override {
        return add(Node::Type::literal, std::to_string(value));
    }
    bool number_unsigned(std::uint64_t value) override {
        return add(Node::Type::literal, std::to_string(value));
    }
    bool number_float(double, const std::string& text) override { return add(Node::Type::literal, text); }
    bool string(std::string& text) override { return add(Node::Type::string, text); }
    bool binary(binary_t&) override { return false; }
    bool key(std::string& name) override {
        name_ = name;
        return true;
    }
    bool start_object(std::size_t) override { return open(Node::Type::object); }
    bool start_array(std::size_t) override { return open(Node::Type::list); }
    bool end_object() override { return end_array(); }
    bool end_array() override {
        open_.pop_back();
        return true;
    }
    bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception&) override {
        return false;
    }

  private:
    bool add(Node::Type type, std::string text) {
        if (nodes_left_ == 0) return false;
        --nodes_left_;
        open_.back()->children.push_back({type, std::move(text), std::exchange(name_, {})});
        return true;
    }
    bool open(Node::Type type) {
        if (depth_ + open_.size() > depth_max || !add(type, "")) return false;
        open_.push_back(&open_.back()->children.back());
        return true;
    }

    std::size_t depth_;
    std::size_t& nodes_left_;
    Node root_;
    std::vector<Node*> open_{&root_};
    std::string name_;
};

}  // namespace

std::optional<Node> tree_of_json(std::string_view text, std::size_t depth, std::size_t& nodes_left) {
    if (text.find_first_not_of(" \t\r\n") != text.find_first_of("{[")) return std::nullopt;
    // The parser would take a zero byte for the end.
    if (text.find('\0') != std::string_view::npos) return std::nullopt;
    TreeBuilder builder(depth, nodes_left);
    if (!nlohmann::json::sax_parse(text, &builder)) return std::nullopt;
    return builder.take();
}

}  // namespace kvbus::kvctl::values
