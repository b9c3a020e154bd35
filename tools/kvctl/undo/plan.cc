#include "kvctl/undo/plan.h"

#include <algorithm>
#include <utility>

#include "kvctl/text_forms.h"
#include "kvctl/undo/kubernetes_layout.h"
#include "machine/past_ttl.h"

namespace kvbus::kvctl {
namespace {

// A TTL on a key that was permanent is part of the mistake. Sparing that key would let it expire.
bool is_owned_now(const Change& change) {
    const auto& [now, wanted] = change;
    return now && (now->lease || (has_ttl(*now) && (!wanted || wanted->lease || has_ttl(*wanted))));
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

bool restores_terminating(const Change& change) {
    return change.after && is_terminating(change.after->value);
}

bool may_have_expired(const Change& change) {
    return !change.before && !change.after->lease && change.after->ttl == machine::ttl_unknown;
}

}  // namespace

const std::string& key_of(const Change& change) {
    return (change.before ? change.before : change.after)->key;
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
            change.after->lease = {};
            change.after->ttl = {};
        }
        if (is_same_state(change.before, change.after)) continue;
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
        case Omission::expired:
            break;
    }
    return keys_text(count) + " whose lease or TTL has ended";
}

std::vector<std::string> plan_warnings(const RevertPlan& plan) {
    const std::vector<Change>& changes = plan.changes;
    std::vector<std::string> warnings;
    if (const auto first = std::ranges::find_if(changes, drops_ttl); first != changes.end())
        warnings.push_back("the TTL of " + keys_text(std::ranges::count_if(changes, drops_ttl)) +
                           " is removed, such as that of " + go_quoted(key_of(*first)));
    if (const auto first = std::ranges::find_if(changes, may_have_expired); first != changes.end())
        warnings.push_back("the history no longer tells whether " +
                           keys_text(std::ranges::count_if(changes, may_have_expired)) +
                           " had a TTL, such as " + go_quoted(key_of(*first)) +
                           "; such keys come back without one");
    if (const auto first = std::ranges::find_if(changes, restores_terminating); first != changes.end())
        warnings.push_back(
            "the deletion of " + go_quoted(key_of(*first)) +
            " had begun at that revision, so Kubernetes will delete it again; go back to before revision " +
            std::to_string(first->after->mod_revision.value));
    return warnings;
}

std::string keys_text(std::size_t count) {
    return std::to_string(count) + (count == 1 ? " key" : " keys");
}

}  // namespace kvbus::kvctl
