#include "node/health/outage.h"

#include <chrono>

#include "wire/addresses/peer_address.h"
#include "wire/limits.h"

namespace kvbus::node {
namespace {

using namespace std::chrono_literals;

constexpr Duration report_after = 5s;  // An election takes less time.
constexpr Duration report_again_after = 30s;
constexpr Duration silence_max = 5s;  // Members greet each other every second.

void add(std::string& list, const std::string& item) {
    if (!list.empty()) list += ", ";
    list += item;
}

}  // namespace

void Outage::heard(Instant now, NodeId from) {
    if (heard_.size() < 2 * wire::limits::members_max || heard_.contains(from)) heard_[from] = now;
}

bool Outage::is_report_due(Instant now, bool serves) {
    if (serves) {
        next_ = never;
    } else if (next_ == never) {
        since_ = now;
        next_ = now + report_after;
    } else if (now >= next_) {
        next_ = now + report_again_after;
        return true;
    }
    return false;
}

std::string Outage::describe(Instant now, NodeId self, const std::vector<Member>& members) const {
    std::string heard, silent;
    for (const Member& member : members) {
        if (member.id == self) continue;
        if (const auto last = heard_.find(member.id);
            last != heard_.end() && now - last->second < silence_max) {
            add(heard, member.name);
        } else {
            add(silent, member.name + " (" + wire::primary_url_in(member.peer_url) + ")");
        }
    }
    std::string text =
        "for " + std::to_string(std::chrono::floor<std::chrono::seconds>(now - since_).count()) + " s";
    if (!heard.empty()) text += "; it hears " + heard;
    if (!silent.empty())
        text += (heard.empty() ? "; it hears nothing from " : ", and nothing from ") + silent;
    return text;
}

}  // namespace kvbus::node
