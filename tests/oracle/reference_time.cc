// What the reference machine ends as time passes: sessions, leases and keys.
#include <algorithm>
#include <set>
#include <utility>

#include "oracle/reference_machine.h"

namespace kvbus::oracle {

using machine::ClusterTime;

Expired ReferenceMachine::advance(ClusterTime time) {
    time_ = std::max(time_, time);
    forget_idle_sessions();
    Expired expired;
    end_keys(end_leases(machine::Machine::expiries_per_advance, expired), expired);
    return expired;
}

void ReferenceMachine::forget_idle_sessions() {
    std::erase_if(sessions_, [this](const auto& session) {
        return time_ - session.second.last_use > limits_.session_idle_max;
    });
}

std::uint64_t ReferenceMachine::end_leases(std::uint64_t removals_max, Expired& expired) {
    std::set<std::pair<ClusterTime, LeaseId>> due;
    for (const auto& [id, lease] : leases_) {
        if (!lease.is_delegated && lease.deadline <= time_) due.emplace(lease.deadline, id);
    }
    std::uint64_t left = removals_max;
    bool first = true;
    for (const auto& [deadline, id] : due) {
        const std::vector<std::string> keys = keys_of(id);
        if (keys.size() > left && !first) return 0;
        for (const std::string& key : keys)
            remove_key(key);
        finish_revision();
        leases_.erase(id);
        expired.leases.push_back(id);
        left -= std::min<std::uint64_t>(left, keys.size());
        first = false;
    }
    return left;
}

void ReferenceMachine::end_keys(std::uint64_t removals_max, Expired& expired) {
    std::set<std::pair<ClusterTime, std::string>> due;
    for (const auto& [key, deadline] : deadlines_) {
        if (deadline <= time_) due.emplace(deadline, key);
    }
    std::uint64_t left = removals_max;
    for (const auto& [deadline, key] : due) {
        if (left == 0) break;
        remove_key(key);
        expired.keys.push_back(key);
        left -= 1;
    }
    finish_revision();
}

}  // namespace kvbus::oracle
