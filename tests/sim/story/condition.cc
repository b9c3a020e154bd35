#include "sim/story/condition.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/text.h"

namespace kvbus::sim {
namespace {

using recording::Node;

constexpr std::array<std::string_view, 5> roles{"follower", "asking", "candidate", "leader",
                                                "off"};  // as Role, and one more

std::optional<char> name_of_word(std::string_view word) {
    return word.size() == 2 && word[0] == '$' && word[1] >= 'a' && word[1] <= 'z' ? std::optional(word[1])
                                                                                  : std::nullopt;
}

std::optional<std::string> field_of(std::string_view field, std::uint64_t number, const Node& node) {
    const std::pair<std::string_view, std::uint64_t> numbers[] = {
        {"node", number},        {"term", node.term},         {"vote", node.vote},
        {"leader", node.leader}, {"last", node.last},         {"durable", node.durable},
        {"commit", node.commit}, {"snapshot", node.snapshot}, {"confirming", node.confirms_reads}};
    for (const auto& [name, value] : numbers)
        if (name == field) return std::to_string(value);
    if (field == "role")
        return std::string{node.is_up() ? roles.at(static_cast<std::size_t>(node.role)) : roles.back()};
    if (field == "voters") return fmt::format("{}", fmt::join(node.voters, ","));
    if (field == "outgoing") return fmt::format("{}", fmt::join(node.outgoing, ","));
    if (field != "keys") return std::nullopt;
    std::string keys = node.keys;
    std::erase(keys, ' ');
    return keys;
}

// FIELD=VALUE, FIELD>NUMBER or FIELD<NUMBER.
Result<bool> field_fits(std::string_view word, std::uint64_t number, const Node& node, Names& names) {
    const std::size_t sign = std::min(word.find_first_of("=<>"), word.size());
    const auto value = field_of(word.substr(0, sign), number, node);
    if (!value || sign == word.size()) {
        return Error{
            Code::malformed,
            fmt::format(
                "'{}' is not FIELD=VALUE, FIELD>NUMBER or FIELD<NUMBER; the fields are node, role, "
                "term, vote, leader, last, durable, commit, snapshot, confirming, voters, outgoing and keys",
                word)};
    }
    const std::string_view asked = word.substr(sign + 1);
    if (const auto name = name_of_word(asked); name && word[sign] == '=') names.values.emplace(*name, *value);
    const auto wanted = names.fill(asked);
    if (!wanted.ok()) return wanted.error();
    if (word.starts_with("role=") && std::ranges::count(roles, *wanted) == 0)
        return Error{Code::malformed, fmt::format("the roles are {}", fmt::join(roles, ", "))};
    if (word[sign] == '=') return *value == *wanted;
    const auto is = parse_whole<std::uint64_t>(*value), bound = parse_whole<std::uint64_t>(*wanted);
    if (!is || !bound) return Error{Code::malformed, fmt::format("'{}' compares what is no number", word)};
    return word[sign] == '>' ? *is > *bound : *is < *bound;
}

Result<bool> fields_fit(std::span<const std::string_view> words, std::uint64_t number, const Node& node,
                        Names& names) {
    bool all = true;
    for (const std::string_view word : words) {
        auto fits = field_fits(word, number, node, names);
        if (!fits.ok()) return fits;
        all = all && *fits;
    }
    return all;
}

Result<std::optional<Names>> match_all(std::span<const std::string_view> fields, std::span<const Node> nodes,
                                       Names names) {
    for (std::uint64_t number = 1; number <= nodes.size(); ++number) {
        if (!nodes[number - 1].is_up()) continue;
        const auto fits = fields_fit(fields, number, nodes[number - 1], names);
        if (!fits.ok()) return fits.error();
        if (!*fits) return std::optional<Names>{};
    }
    return std::optional(std::move(names));
}

}  // namespace

Result<std::string> Names::fill(std::string_view text) const {
    std::string filled;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const auto name = name_of_word(text.substr(at, 2));
        if (name && !values.contains(*name))
            return Error{
                Code::malformed,
                fmt::format("${} has no value yet; a wait above gives it one, and $$ is a dollar sign",
                            *name)};
        filled += name ? values.at(*name) : std::string(1, text[at]);
        if (name || text.substr(at, 2) == "$$") ++at;
    }
    return filled;
}

Result<std::optional<Names>> match(std::span<const std::string_view> words, std::span<const Node> nodes,
                                   const Names& names) {
    const std::string_view subject = words.front();
    if (subject == "all") return match_all(words.subspan(1), nodes, names);
    const auto name = name_of_word(subject);
    const bool is_new = name && !names.values.contains(*name);
    const std::string named = name && !is_new ? names.values.at(*name) : std::string{subject};
    if (const auto number = parse_whole<std::uint64_t>(named);
        !is_new && subject != "any" && (!number || *number < 1 || *number > nodes.size()))
        return Error{
            Code::malformed,
            fmt::format("'{}' is no node, no name like $a, and none of any, all, answer and held", named)};

    for (std::uint64_t number = 1; number <= nodes.size(); ++number) {
        const std::string node = std::to_string(number);
        const bool is_taken =
            std::ranges::any_of(names.nodes, [&](char other) { return names.values.at(other) == node; });
        const bool is_meant = is_new ? !is_taken : subject == "any" || named == node;
        if (!is_meant || nodes[number - 1].process == recording::Process::absent) continue;
        Names bound = names;
        if (is_new) {
            bound.values[*name] = node;
            bound.nodes += *name;
        }
        const auto fits = fields_fit(words.subspan(1), number, nodes[number - 1], bound);
        if (!fits.ok()) return fits.error();
        if (*fits) return std::optional(std::move(bound));
    }
    return std::optional<Names>{};
}

}  // namespace kvbus::sim
