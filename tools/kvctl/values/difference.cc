#include "kvctl/values/difference.h"

#include <algorithm>
#include <span>

#include "kvctl/text_forms.h"

namespace kvbus::kvctl::values {
namespace {

constexpr std::size_t context_bytes = 30, excerpt_bytes_max = 200, place_bytes_max = 500,
                      lookahead_lines_max = 100;

// Moves back to the start of a UTF-8 character.
std::size_t character_start(std::string_view text, std::size_t at) {
    for (int step = 0; step < 3 && at > 0 && at < text.size() && (text[at] & 0xc0) == 0x80; ++step)
        --at;
    return at;
}

std::string excerpt(std::string_view text) {
    if (text.size() <= excerpt_bytes_max) return go_quoted(text);
    const std::size_t head = character_start(text, excerpt_bytes_max / 2),
                      tail = character_start(text, text.size() - context_bytes * 2);
    return go_quoted(text.substr(0, head)) + "...(" + std::to_string(tail - head) + " bytes)..." +
           go_quoted(text.substr(tail));
}

// The numbers of equal elements at both ends of two sequences. They do not overlap.
struct CommonEnds {
    std::size_t head = 0, tail = 0;
};

template <class Sequence>
CommonEnds common_ends(const Sequence& one, const Sequence& other) {
    CommonEnds same;
    const std::size_t size = std::min(one.size(), other.size());
    while (same.head < size && one[same.head] == other[same.head])
        ++same.head;
    while (same.head + same.tail < size &&
           one[one.size() - 1 - same.tail] == other[other.size() - 1 - same.tail])
        ++same.tail;
    return same;
}

std::string differing_excerpt(std::string_view text, CommonEnds same) {
    const std::size_t begin =
        same.head > 2 * context_bytes ? character_start(text, same.head - context_bytes) : 0;
    const std::size_t end = same.tail > 2 * context_bytes
                                ? character_start(text, text.size() - same.tail + context_bytes)
                                : text.size();
    return std::string(begin > 0 ? "..." : "") + excerpt(text.substr(begin, end - begin)) +
           (end < text.size() ? "..." : "");
}

// Text in another encoding than UTF-8 still has lines.
bool is_binary(std::string_view bytes) {
    return bytes.find('\0') != std::string_view::npos ||
           (bytes.find('\n') == std::string_view::npos && !is_utf8(bytes));
}

// The last line holds the rest of a text with too many lines.
std::vector<std::string_view> split_lines(std::string_view text) {
    std::vector<std::string_view> lines;
    for (std::size_t end = 0; lines.size() < nodes_max && (end = text.find('\n')) != std::string_view::npos;
         text.remove_prefix(end + 1))
        lines.push_back(text.substr(0, end));
    lines.push_back(text);
    return lines;
}

// How many lines of each side precede the nearest pair of equal lines.
std::pair<std::size_t, std::size_t> lines_until_equal(std::span<const std::string_view> one,
                                                      std::span<const std::string_view> other) {
    for (std::size_t sum = 0; sum <= lookahead_lines_max; ++sum)
        for (std::size_t i = 0; i <= sum && i < one.size(); ++i)
            if (sum - i < other.size() && one[i] == other[sum - i]) return {i, sum - i};
    const std::size_t tail = common_ends(one, other).tail;
    return {one.size() - tail, other.size() - tail};
}

std::string place_of_child(const std::string& place, const Node& parent, const std::string& label) {
    if (place.size() > place_bytes_max) return place.ends_with("...") ? place : place + "...";
    const std::string quoted = excerpt(label);
    const bool is_list = parent.type == Node::Type::list;
    if (label.empty() || quoted != '"' + label + '"' ||
        label.find_first_of(is_list ? "[]" : "[]. :") != std::string::npos)
        return place + "[" + quoted + "]";
    if (is_list) return place + "[" + label + "]";
    return place.empty() ? label : place + "." + label;
}

// Containers, ports and variables are known by their name, and conditions by their type.
std::string label_of(const Node& parent, const Node& child) {
    if (parent.type == Node::Type::object) return child.name;
    return child.string_at(child.find("name") != nullptr ? "name" : "type");
}

using ByLabel = std::map<std::string, const Node*>;

// Returns none unless each child has a label of its own.
std::optional<ByLabel> by_label(const Node& parent) {
    ByLabel children;
    for (const Node& child : parent.children)
        if (!children.emplace(label_of(parent, child), &child).second) return std::nullopt;
    if (parent.type == Node::Type::list && children.contains("")) return std::nullopt;
    return children;
}

bool keeps_order(const Node& before, const ByLabel& after) {
    std::vector<const Node*> kept;
    for (const Node& child : before.children)
        if (const auto found = after.find(label_of(before, child)); found != after.end())
            kept.push_back(found->second);
    return std::ranges::is_sorted(kept);
}

class Comparison {
  public:
    explicit Comparison(std::size_t parts_max) : parts_max_(std::max<std::size_t>(parts_max, 1)) {}

    Difference of(const Decoded& before, const Decoded& after) && {
        if (before.bytes == after.bytes) return {};
        const bool is_kubernetes = !before.title.empty() || !after.title.empty();
        if (before.tree && after.tree) nodes("", &*before.tree, &*after.tree);
        if (!found_.parts.empty()) return std::move(found_);
        if (is_kubernetes && before.tree && after.tree)
            add({"managedFields, empty fields or encoding", size_text(before.bytes.size()),
                 size_text(after.bytes.size())});
        else if (is_kubernetes)
            add({"", summary(before), summary(after)});
        else
            texts("", before.bytes, after.bytes);
        return std::move(found_);
    }

  private:
    void add(Difference::Part part) {
        if (found_.parts.size() < parts_max_)
            found_.parts.push_back(std::move(part));
        else
            ++found_.omitted;
    }

    void add_excerpts(const std::string& place, std::string_view before, std::string_view after) {
        const CommonEnds same = common_ends(before, after);
        if (before != after) add({place, differing_excerpt(before, same), differing_excerpt(after, same)});
    }

    void texts(const std::string& place, std::string_view before, std::string_view after) {
        const std::string within = place.empty() ? "" : place + ", ";
        if (is_binary(before) || is_binary(after))
            return add_excerpts(within + "byte " + std::to_string(common_ends(before, after).head), before,
                                after);
        const auto old_lines = split_lines(before), new_lines = split_lines(after);
        if (old_lines.size() == 1 || new_lines.size() == 1) return add_excerpts(place, before, after);
        const auto line = [&](std::size_t index) { return within + "line " + std::to_string(index + 1); };
        for (std::size_t i = 0, j = 0; i <= old_lines.size() && j <= new_lines.size(); ++i, ++j) {
            auto [removed, added] =
                lines_until_equal(std::span(old_lines).subspan(i), std::span(new_lines).subspan(j));
            for (; removed > 0 && added > 0; --removed, --added, ++i, ++j)
                add_excerpts(line(j), old_lines[i], new_lines[j]);
            for (; removed > 0; --removed, ++i)
                add({line(i), excerpt(old_lines[i]), ""});
            for (; added > 0; --added, ++j)
                add({line(j), "", excerpt(new_lines[j])});
        }
    }

    static std::string brief(const Node* node) {
        if (node == nullptr) return "";
        const bool is_long = node->type != Node::Type::hidden && node->text.size() > excerpt_bytes_max;
        return is_long ? excerpt(node->text) : leaf_text(*node);
    }

    // A missing side is null.
    void nodes(const std::string& place, const Node* before, const Node* after) {
        const auto is_leaf = [](const Node* node) { return node == nullptr || node->children.empty(); };
        const bool has_both = before != nullptr && after != nullptr;
        if (has_both && *before == *after) return;
        if (has_both && before->type == Node::Type::string && after->type == Node::Type::string)
            return texts(place, before->text, after->text);
        if (is_leaf(before) && is_leaf(after)) return add({place, brief(before), brief(after)});
        if (before == nullptr) return children(place, {after->type}, *after);
        if (after == nullptr) return children(place, *before, {before->type});
        if (before->type == after->type) return children(place, *before, *after);
        nodes(place, before, nullptr);
        nodes(place, nullptr, after);
    }

    void children(const std::string& place, const Node& before, const Node& after) {
        const std::optional<ByLabel> old_ones = by_label(before), new_ones = by_label(after);
        const bool is_list = before.type == Node::Type::list;
        if (!old_ones || !new_ones || (is_list && !keeps_order(before, *new_ones))) {
            if (is_list) return items(place, before.children, after.children);
            return add_excerpts(place, json_of(before), json_of(after));
        }
        for (const Node& child : before.children) {
            const std::string label = label_of(before, child);
            nodes(place_of_child(place, before, label), &child,
                  new_ones->contains(label) ? new_ones->at(label) : nullptr);
        }
        for (const Node& child : after.children)
            if (const std::string label = label_of(after, child); !old_ones->contains(label))
                nodes(place_of_child(place, after, label), nullptr, &child);
    }

    void items(const std::string& place, const std::vector<Node>& before, const std::vector<Node>& after) {
        const CommonEnds same = common_ends(before, after);
        for (std::size_t i = same.head; i + same.tail < std::max(before.size(), after.size()); ++i)
            nodes(place + "[" + std::to_string(i) + "]", i + same.tail < before.size() ? &before[i] : nullptr,
                  i + same.tail < after.size() ? &after[i] : nullptr);
    }

    std::size_t parts_max_;
    Difference found_;
};

}  // namespace

Difference difference(const Decoded& before, const Decoded& after, std::size_t parts_max) {
    Difference found = Comparison(parts_max).of(before, after);
    // kubectl's annotation repeats the other changes as one long, escaped line.
    const auto applied = std::ranges::find_if(found.parts, [](const Difference::Part& part) {
        return part.place.find("kubectl.kubernetes.io/last-applied-configuration") != std::string::npos;
    });
    if (applied != found.parts.end() && found.parts.size() > 1) found.parts.erase(applied);
    return found;
}

std::vector<std::string> difference_lines(const Decoded& before, const Decoded& after,
                                          std::size_t parts_max) {
    const Difference found = difference(before, after, parts_max);
    const auto side = [](const std::string& text) { return text.empty() ? "(none)" : text; };
    std::vector<std::string> lines;
    lines.reserve(found.parts.size() + 1);
    for (const Difference::Part& part : found.parts)
        lines.push_back(part.place + (part.place.empty() ? "" : ": ") + side(part.before) + " -> " +
                        side(part.after));
    if (found.omitted > 0) lines.push_back("and " + std::to_string(found.omitted) + " more");
    return lines;
}

std::string summary(const Decoded& value) {
    if (value.title.empty()) return excerpt(value.bytes);
    return value.tree || value.is_encrypted ? value.title : value.title + " (cannot be decoded)";
}

}  // namespace kvbus::kvctl::values
