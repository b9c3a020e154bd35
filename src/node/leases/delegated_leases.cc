#include "node/leases/delegated_leases.h"

#include <algorithm>
#include <variant>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "machine/deadlines.h"

namespace kvbus::node {

void DelegatedLeases::take_over(Instant now) {
    if (mutated(Mutant::delegated_leases_not_taken_over)) return;
    for (const LeaseId lease : machine_.delegated_leases()) {
        sometimes(Sometimes::delegated_lease_taken_over);
        checkpointing_[lease] =
            machine::deadline_after(clock_.at(now), machine_.lease(lease, false)->granted);
        if (mutated(Mutant::renewals_lost_with_the_leader)) checkpointing_[lease] = {};
    }
    repeat_checkpoints();
}

void DelegatedLeases::clear() {
    renewable_.clear();
    by_deadline_.clear();
    checkpointing_.clear();
    has_unproposed_ = false;
}

// The command may have been refused or deduplicated, so its effect is read from the state machine.
void DelegatedLeases::applied(const machine::Change& change) {
    if (const auto* keep_alive = std::get_if<machine::LeaseKeepAlive>(&change)) {
        const auto lease = machine_.lease(keep_alive->lease, false);
        if (!lease || !lease->is_delegated || checkpointing_.contains(lease->lease)) return;
        extend(lease->lease, machine::deadline_after(machine_.time(), lease->left));
    } else if (const auto* revoke = std::get_if<machine::LeaseRevoke>(&change)) {
        if (!machine_.lease(revoke->lease, false)) forget(revoke->lease);
    } else if (const auto* checkpoint = std::get_if<machine::LeaseCheckpoint>(&change)) {
        checkpointing_.erase(checkpoint->lease);
        forget(checkpoint->lease);
    }
}

std::optional<std::chrono::milliseconds> DelegatedLeases::renew(Instant now, LeaseId lease) {
    const bool is_checkpointing = checkpointing_.contains(lease);
    if (is_checkpointing) sometimes(Sometimes::keep_alive_behind_a_checkpoint);
    if (mutated(Mutant::renewal_overtakes_checkpoint) && is_checkpointing && machine_.lease(lease, false))
        return machine_.lease(lease, false)->granted;
    if (!renewable_.contains(lease)) return std::nullopt;
    sometimes(Sometimes::lease_renewed_in_memory);
    const std::chrono::milliseconds ttl = machine_.lease(lease, false)->granted;
    if (!mutated(Mutant::renewal_without_effect)) extend(lease, machine::deadline_after(clock_.at(now), ttl));
    return ttl;
}

std::optional<std::chrono::milliseconds> DelegatedLeases::time_left(Instant now, LeaseId lease) const {
    for (const auto* deadlines : {&renewable_, &checkpointing_}) {
        if (const auto found = deadlines->find(lease); found != deadlines->end())
            return std::chrono::floor<std::chrono::milliseconds>(
                std::max(found->second - clock_.at(now), machine::ClusterTime::zero()));
    }
    return std::nullopt;
}

std::vector<machine::LeaseCheckpoint> DelegatedLeases::take_checkpoints(Instant now) {
    std::vector<machine::LeaseCheckpoint> checkpoints;
    if (std::exchange(has_unproposed_, false)) {
        for (const auto& [lease, deadline] : checkpointing_)
            checkpoints.push_back({lease, deadline});
    }
    while (!by_deadline_.empty() && by_deadline_.begin()->first <= clock_.at(now)) {
        const auto [deadline, lease] = *by_deadline_.begin();
        forget(lease);
        checkpointing_[lease] = deadline;
        checkpoints.push_back({lease, deadline});
    }
    return checkpoints;
}

void DelegatedLeases::repeat_checkpoints() {
    has_unproposed_ = !checkpointing_.empty();
}

Instant DelegatedLeases::deadline() const {
    if (has_unproposed_) return at_once;
    return by_deadline_.empty() ? never : clock_.when(by_deadline_.begin()->first);
}

void DelegatedLeases::extend(LeaseId lease, machine::ClusterTime deadline) {
    machine::ClusterTime& known = renewable_.try_emplace(lease, deadline).first->second;
    by_deadline_.erase({known, lease});
    known = std::max(known, deadline);
    by_deadline_.emplace(known, lease);
}

void DelegatedLeases::forget(LeaseId lease) {
    if (const auto known = renewable_.extract(lease)) by_deadline_.erase({known.mapped(), lease});
    KV_CHECK(by_deadline_.size() == renewable_.size(), "each renewable lease has one deadline");
}

}  // namespace kvbus::node
