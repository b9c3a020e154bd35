#include "node/writes/duplicate_filter.h"

#include <algorithm>

#include "base/mutant.h"

namespace kvbus::node {
namespace {

constexpr std::uint64_t missing_max = 1024;

}  // namespace

DuplicateFilter::Sender& DuplicateFilter::sender(Instant now, NodeId from, std::uint64_t origin) {
    const auto known = senders_.find({from, origin});
    if (known != senders_.end()) return known->second;
    std::erase_if(senders_, [&](const auto& sender) { return now - sender.second.heard > remembered_; });
    return senders_.emplace(std::pair{from, origin}, Sender{.next = origin, .missing = {}, .heard = now})
        .first->second;
}

bool DuplicateFilter::has_seen(Instant now, NodeId from, std::uint64_t origin, std::uint64_t copy) {
    if (mutated(Mutant::repeated_forward_taken_up)) return false;
    Sender& sender = this->sender(now, from, origin);
    sender.heard = now;
    if (copy < sender.next) return sender.missing.erase(copy) == 0;
    const std::uint64_t first_missing = copy - std::min(copy - sender.next, missing_max);
    for (std::uint64_t id = first_missing; id < copy; ++id)
        sender.missing.insert(sender.missing.end(), id);
    while (sender.missing.size() > missing_max)
        sender.missing.erase(sender.missing.begin());
    sender.next = copy + 1;
    return false;
}

}  // namespace kvbus::node
