#include "recording/link_sentences.h"

#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "recording/narrator.h"

namespace kvbus::recording {
namespace {

using Ways = std::set<std::pair<std::uint64_t, std::uint64_t>>;  // from, to
using NodeSet = std::set<std::uint64_t>;

// All ways from one group of nodes to another, and maybe back.
struct Groups {
    NodeSet from, to;
    bool both_ways = false;
};

// The groups are guessed from the first way, and then held against all.
std::optional<Groups> groups_of(const Ways& ways) {
    const auto [first_from, first_to] = *ways.begin();
    Groups groups{.both_ways = ways.contains({first_to, first_from})};
    for (const auto& [from, to] : ways) {
        if (to == first_to) groups.from.insert(from);
        if (from == first_from) groups.to.insert(to);
    }
    Ways all;
    for (const std::uint64_t from : groups.from) {
        for (const std::uint64_t to : groups.to) {
            all.emplace(from, to);
            if (groups.both_ways) all.emplace(to, from);
        }
    }
    if (all != ways) return std::nullopt;
    if (groups.both_ways && groups.from.size() > groups.to.size()) std::swap(groups.from, groups.to);
    return groups;
}

std::string ways_text(const Ways& ways, std::uint64_t nodes) {
    if (const auto groups = groups_of(ways)) {
        const auto name = [&](const NodeSet& group) {
            return group.size() > 1 && group.size() + 1 == nodes ? "all others" : named(group);
        };
        return groups->both_ways ? fmt::format("between {} and {}", name(groups->from), name(groups->to))
                                 : fmt::format("from {} to {}", name(groups->from), name(groups->to));
    }
    std::vector<std::string> links;
    for (const auto& [from, to] : ways) {
        const bool both_ways = ways.contains({to, from});
        if (!both_ways || from < to) links.push_back(fmt::format("{}{}{}", from, both_ways ? "–" : "→", to));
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
        Ways ways;
        for (const LinkChange& change : changes.all)
            if (change.now == state) ways.emplace(change.from, change.to);
        if (!ways.empty())
            sentences.push_back(fmt::format("{} {}", beginning, ways_text(ways, changes.nodes)));
    }
    return sentences;
}

}  // namespace kvbus::recording
