#include "kvctl/undo/plan.h"

#include <algorithm>
#include <utility>

#include "kvctl/text_forms.h"
#include "machine/past_ttl.h"

namespace kvbus::kvctl {
namespace {

// A TTL on a key that was permanent is part of the mistake. Sparing that key would let it expire.
bool is_owned_now(const Change& change) {
    const auto& [now, wanted] = change;
    if (!now) return false;
    if (now->lease) return true;
    const bool was_permanent = wanted && !wanted->lease && !has_ttl(*wanted);
    return has_ttl(*now) && !was_permanent;
}

// A key that has a TTL now keeps it, in place of the one that has ended.
bool has_expired(const Change& change, const LeaseTimes& live_leases) {
    const auto& [now, wanted] = change;
    if (!wanted) return false;
    if (wanted->lease) return !live_leases.contains(wanted->lease);
    return wanted->ttl == machine::ttl_ended && !(now && has_ttl(*now));
}

bool was_released(const Change& change) {
    const auto& [now, wanted] = change;
    return wanted && wanted->lease && (!now || now->create_revision != wanted->create_revision);
}

std::optional<Omission> omission_of(const Change& change, bool is_expired, Inclusions included) {
    if (!included.live && is_owned_now(change)) return Omission::live;
    if (!included.expired && is_expired) return Omission::expired;
    if (!included.live && !is_expired && was_released(change)) return Omission::released;
    return std::nullopt;
}

bool drops_ttl(const Change& change) {
    const auto& [now, wanted] = change;
    return now && wanted && has_ttl(*now) && !has_ttl(*wanted) && !wanted->lease;
}

bool may_have_expired(const Change& change) {
    return !change.current && !change.target->lease && change.target->ttl == machine::ttl_unknown;
}

}  // namespace

bool is_blocking(Omission reason) {
    return reason == Omission::conflict || reason == Omission::retired_key ||
           reason == Omission::retired_version || reason == Omission::taken;
}

bool is_routine(Omission reason) {
    return reason == Omission::bookkeeping || reason == Omission::managed;
}

bool RevertPlan::is_blocked() const {
    return std::ranges::any_of(omitted, [](const auto& group) { return is_blocking(group.first); });
}

bool RevertPlan::leaves_out_objects() const {
    return std::ranges::any_of(omitted, [](const auto& group) { return !is_routine(group.first); });
}

void RevertPlan::omit(Omission reason, Change change, std::string detail) {
    if (!detail.empty()) reasons[key_of(change)] = std::move(detail);
    omitted[reason].push_back(std::move(change));
}

bool RevertPlan::omit_objects_if(Omission reason, const std::function<std::string(const Change&)>& why) {
    const std::size_t count = objects.size();
    for (Change& change : std::exchange(objects, {})) {
        if (std::string detail = why(change); !detail.empty())
            omit(reason, std::move(change), std::move(detail));
        else
            objects.push_back(std::move(change));
    }
    return objects.size() < count;
}

bool has_ttl(const KeyValue& record) {
    return record.ttl.count() > 0 || record.ttl == machine::ttl_ended;
}

bool is_same_state(const std::optional<KeyValue>& one, const std::optional<KeyValue>& other) {
    if (!one || !other) return !one && !other;
    return one->value == other->value && one->lease == other->lease && has_ttl(*one) == has_ttl(*other);
}

void spare_ephemeral_keys(RevertPlan& plan, const LeaseTimes& live_leases, Inclusions included) {
    for (Change& change : std::exchange(plan.changes, {})) {
        const bool is_expired = has_expired(change, live_leases);
        if (is_expired && included.expired) {
            change.target->lease = {};
            change.target->ttl = {};
        }
        if (is_same_state(change.current, change.target)) continue;
        const std::optional<Omission> reason = omission_of(change, is_expired, included);
        (reason ? plan.omitted[*reason] : plan.changes).push_back(std::move(change));
    }
    // The owners of spared keys keep writing them, which must not prevent the revert.
    if (plan.omitted.contains(Omission::live)) plan.guard.reset();
}

std::string omission_text(Omission reason, std::size_t count) {
    switch (reason) {
        case Omission::conflict:
            return keys_text(count) + " with later changes";
        case Omission::live:
            return keys_text(count) + " with a live lease or TTL, as held locks and registrations have";
        case Omission::released:
            return keys_text(count) + " deleted from a live lease, as by an unlock";
        case Omission::unrecorded:
            return keys_text(count) + " that the history on disk does not keep";
        case Omission::bookkeeping:
            return keys_text(count) + " of Leases, Events or the API server's bookkeeping";
        case Omission::managed:
            return keys_text(count) + " that Kubernetes' controllers manage";
        case Omission::unsafe:
            return keys_text(count) + " whose objects kvctl cannot revert safely";
        case Omission::retired_key:
            return keys_text(count) +
                   " whose encryption key may be retired, which would break their resource in all namespaces";
        case Omission::retired_version:
            return keys_text(count) +
                   " in a version that their definition has dropped, which would break their resource in all "
                   "namespaces";
        case Omission::ownerless:
            return keys_text(count) + " whose owners are gone, so Kubernetes would delete them again";
        case Omission::taken:
            return keys_text(count) + " whose address, port or disk another object has now";
        case Omission::expired:
            break;
    }
    return keys_text(count) + " whose lease or TTL has ended";
}

std::vector<std::string> plan_warnings(const RevertPlan& plan) {
    const std::vector<Change>& changes = plan.changes;
    std::vector<std::string> warnings = plan.warnings;
    warnings.insert(warnings.end(), plan.caveats.begin(), plan.caveats.end());
    if (const auto first = std::ranges::find_if(changes, drops_ttl); first != changes.end())
        warnings.push_back("the TTL of " + keys_text(std::ranges::count_if(changes, drops_ttl)) +
                           " is removed, such as that of " + go_quoted(key_of(*first)));
    if (const auto first = std::ranges::find_if(changes, may_have_expired); first != changes.end())
        warnings.push_back("the history no longer tells whether " +
                           keys_text(std::ranges::count_if(changes, may_have_expired)) +
                           " had a TTL, such as " + go_quoted(key_of(*first)) +
                           "; such keys come back without one");
    return warnings;
}

std::string keys_text(std::size_t count) {
    return std::to_string(count) + (count == 1 ? " key" : " keys");
}

}  // namespace kvbus::kvctl
