#include "node/membership/clone_detector.h"

#include <algorithm>

#include "wire/limits.h"

namespace kvbus::node {
namespace {

using std::chrono::seconds;

constexpr Duration process_timeout = seconds{5};  // Members greet each other every second.
// After a restart, greetings of the old and the new process may interleave, but only briefly.
constexpr Duration overlap_min = seconds{3};
constexpr std::size_t processes_max = 4 * wire::limits::members_max;

}  // namespace

void CloneDetector::greeted(Instant now, NodeId from, const wire::Greeting& greeting) {
    if (greeting.process == 0) return;  // Older releases send no process id.
    const auto known = std::ranges::find_if(heard_, [&](const Process& process) {
        return process.node == from && process.id == greeting.process;
    });
    if (known != heard_.end()) {
        known->last = now;
        return;
    }
    std::erase_if(heard_, [&](const Process& process) { return now - process.last > process_timeout; });
    if (heard_.size() >= processes_max) return;
    const std::string machine = greeting.machine.empty() ? "" : " on " + greeting.machine;
    heard_.push_back({from, greeting.process, greeting.name, greeting.peer_url + machine, now, now});
}

// Returns the addresses of the member's processes whose greetings overlap in time.
std::vector<std::string> CloneDetector::places(Instant now, NodeId node) const {
    const auto run_together = [&](const Process& one, const Process& other) {
        return one.node == node && other.node == node && one.id != other.id &&
               now - one.last < process_timeout && now - other.last < process_timeout &&
               std::min(one.last, other.last) - std::max(one.first, other.first) >= overlap_min;
    };
    std::vector<std::string> places;
    for (const Process& one : heard_) {
        if (std::ranges::any_of(heard_, [&](const Process& other) { return run_together(one, other); }))
            places.push_back(one.place);
    }
    std::ranges::sort(places);
    return places;
}

std::optional<std::string> CloneDetector::warning(Instant now, NodeId node) {
    const std::vector<std::string> places = this->places(now, node);
    if (places.empty() || !gate_.pass(now)) return std::nullopt;
    std::string text = std::ranges::find(heard_, node, &Process::node)->name + " runs twice";
    for (const std::string& place : places)
        text.append(&place == &places.front() ? ": at " : ", and at ").append(place);
    return text +
           ". One is a copy of the other's machine or data directory; both vote, and writes can be lost. "
           "Stop "
           "the copy, empty its data directory, and let it join under a name of its own (--name, --join)";
}

}  // namespace kvbus::node
