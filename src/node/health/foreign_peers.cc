#include "node/health/foreign_peers.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "wire/addresses/peer_address.h"
#include "wire/limits.h"

namespace kvbus::node {

void ForeignPeers::greeted(Instant now, NodeId from, const wire::Greeting& greeting) {
    const std::string place =
        greeting.peer_url.empty() ? "" : " (" + wire::primary_url_in(greeting.peer_url) + ")";
    const Peer peer{from, greeting.name + place, now};
    deadline_ = std::min(deadline_, now + remembered_for);
    const auto known = std::ranges::find(heard_, from, &Peer::id);
    has_changed_ = has_changed_ || known == heard_.end() || known->name != peer.name;
    if (known != heard_.end()) {
        *known = peer;
    } else if (heard_.size() < wire::limits::members_max) {
        heard_.push_back(peer);
    }
}

void ForeignPeers::forget(NodeId node) {
    if (std::erase_if(heard_, [&](const Peer& peer) { return peer.id == node; }) > 0) has_changed_ = true;
}

bool ForeignPeers::contains(NodeId node) const {
    return std::ranges::find(heard_, node, &Peer::id) != heard_.end();
}

bool ForeignPeers::take_changed(Instant now) {
    if (now >= deadline_) {
        const auto gone =
            std::erase_if(heard_, [&](const Peer& peer) { return now - peer.heard >= remembered_for; });
        has_changed_ = has_changed_ || gone > 0;
        deadline_ = never;
        for (const Peer& peer : heard_)
            deadline_ = std::min(deadline_, peer.heard + remembered_for);
    }
    return std::exchange(has_changed_, false);
}

std::string ForeignPeers::names() const {
    std::vector<std::string> names;
    names.reserve(heard_.size());
    for (const Peer& peer : heard_)
        names.push_back(peer.name);
    std::ranges::sort(names);  // Sorting keeps the alarm's message stable.
    return joined_by(names, ", ");
}

}  // namespace kvbus::node
