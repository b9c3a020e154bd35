#include "node/health/strangers.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "wire/addresses/peer_address.h"
#include "wire/limits.h"

namespace kvbus::node {
namespace {

constexpr Duration remembered_for = std::chrono::seconds{30};

}  // namespace

void Strangers::greeted(Instant now, NodeId from, const wire::Greeting& greeting) {
    const std::string place =
        greeting.peer_url.empty() ? "" : " (" + wire::primary_url_in(greeting.peer_url) + ")";
    const Stranger stranger{from, greeting.name + place, now};
    deadline_ = std::min(deadline_, now + remembered_for);
    const auto known = std::ranges::find(heard_, from, &Stranger::id);
    has_news_ = has_news_ || known == heard_.end() || known->name != stranger.name;
    if (known != heard_.end()) {
        *known = stranger;
    } else if (heard_.size() < wire::limits::members_max) {
        heard_.push_back(stranger);
    }
}

void Strangers::forget(NodeId node) {
    if (std::erase_if(heard_, [&](const Stranger& stranger) { return stranger.id == node; }) > 0)
        has_news_ = true;
}

bool Strangers::contains(NodeId node) const {
    return std::ranges::find(heard_, node, &Stranger::id) != heard_.end();
}

bool Strangers::has_news(Instant now) {
    if (now >= deadline_) {
        const auto gone = std::erase_if(
            heard_, [&](const Stranger& stranger) { return now - stranger.heard >= remembered_for; });
        has_news_ = has_news_ || gone > 0;
        deadline_ = never;
        for (const Stranger& stranger : heard_)
            deadline_ = std::min(deadline_, stranger.heard + remembered_for);
    }
    return std::exchange(has_news_, false);
}

std::string Strangers::names() const {
    std::vector<std::string> names;
    for (const Stranger& stranger : heard_)
        names.push_back(stranger.name);
    std::ranges::sort(names);  // the message of an alarm does not change with who spoke last
    std::string list;
    for (const std::string& name : names)
        list.append(list.empty() ? "" : ", ").append(name);
    return list;
}

}  // namespace kvbus::node
