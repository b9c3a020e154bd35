#include "recording/tail.h"

#include <iterator>
#include <map>
#include <utility>

namespace kvbus::recording {

void keep_tail(Recording& recording, std::size_t count) {
    std::vector<Event>& events = recording.events;
    if (events.size() <= count) return;
    const auto first = events.end() - static_cast<std::ptrdiff_t>(count);
    recording.begin = first->at;

    std::map<std::uint64_t, NodeChange> nodes;
    std::map<std::pair<std::uint64_t, std::uint64_t>, LinkChange> links;
    for (auto event = events.begin(); event != first; ++event) {
        if (const auto* change = std::get_if<NodeChange>(&event->what)) {
            NodeChange& sum = nodes[change->node];
            while (change->kept && !sum.added.empty() && sum.added.back().index > *change->kept)
                sum.added.pop_back();
            sum.added.insert(sum.added.end(), change->added.begin(), change->added.end());
            sum.node = change->node;
            sum.now = change->now;
        } else if (const auto* changes = std::get_if<LinkChanges>(&event->what)) {
            for (const LinkChange& link : changes->all)
                links[{link.from, link.to}] = link;
        }
    }
    std::vector<Event> tail;
    tail.reserve(nodes.size() + links.size() + count);
    for (auto& [node, sum] : nodes)
        tail.push_back({recording.begin, std::move(sum)});
    for (const auto& [way, link] : links)
        tail.push_back({recording.begin, LinkChanges{{link}, nodes.size()}});
    tail.insert(tail.end(), std::make_move_iterator(first), std::make_move_iterator(events.end()));
    events = std::move(tail);
    std::erase_if(recording.sentences,
                  [&](const Sentence& sentence) { return sentence.at < recording.begin; });
}

}  // namespace kvbus::recording
