#include "recording/link_sentences.h"

#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "recording/narrator.h"

namespace kvbus::recording {
namespace {

using Edges = std::set<std::pair<std::uint64_t, std::uint64_t>>;  // from, to
using NodeSet = std::set<std::uint64_t>;

// Stands for all links from one group of nodes to another, in one or both directions.
struct Groups {
    NodeSet from, to;
    bool is_symmetric = false;
};

// The groups are guessed from the first link, and then checked against all links.
std::optional<Groups> groups_of(const Edges& edges) {
    const auto [first_from, first_to] = *edges.begin();
    Groups groups{.is_symmetric = edges.contains({first_to, first_from})};
    for (const auto& [from, to] : edges) {
        if (to == first_to) groups.from.insert(from);
        if (from == first_from) groups.to.insert(to);
    }
    Edges all;
    for (const std::uint64_t from : groups.from) {
        for (const std::uint64_t to : groups.to) {
            all.emplace(from, to);
            if (groups.is_symmetric) all.emplace(to, from);
        }
    }
    if (all != edges) return std::nullopt;
    if (groups.is_symmetric && groups.from.size() > groups.to.size()) std::swap(groups.from, groups.to);
    return groups;
}

std::string edges_text(const Edges& edges, std::uint64_t nodes) {
    if (const auto groups = groups_of(edges)) {
        const auto name = [&](const NodeSet& group) {
            return group.size() > 1 && group.size() + 1 == nodes ? "all others" : named(group);
        };
        return groups->is_symmetric ? fmt::format("between {} and {}", name(groups->from), name(groups->to))
                                    : fmt::format("from {} to {}", name(groups->from), name(groups->to));
    }
    std::vector<std::string> links;
    for (const auto& [from, to] : edges) {
        const bool is_symmetric = edges.contains({to, from});
        if (!is_symmetric || from < to)
            links.push_back(fmt::format("{}{}{}", from, is_symmetric ? "–" : "→", to));
    }
    return fmt::format("on the links {}", fmt::join(links, ", "));
}

}  // namespace

std::vector<std::string> link_sentences(const LinkChanges& changes) {
    constexpr std::pair<Link, std::string_view> beginnings[] = {{Link::cut, "Messages get lost"},
                                                                {Link::clogged, "Messages are stuck"},
                                                                {Link::open, "Messages pass again"}};
    std::vector<std::string> sentences;
    for (const auto& [state, beginning] : beginnings) {
        Edges edges;
        for (const LinkChange& change : changes.all)
            if (change.now == state) edges.emplace(change.from, change.to);
        if (!edges.empty())
            sentences.push_back(fmt::format("{} {}", beginning, edges_text(edges, changes.nodes)));
    }
    return sentences;
}

}  // namespace kvbus::recording
