#include "kvctl/undo/apply.h"

#include <algorithm>
#include <span>

#include "kvctl/kubernetes/allocations.h"
#include "kvctl/kubernetes/object_rules.h"
#include "kvctl/kubernetes/plan_invariants.h"
#include "kvctl/range_pages.h"
#include "kvctl/text_forms.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

// Each level of a transaction leaves its nested ones what it has not used of max-txn-ops.
constexpr std::size_t group_size = wire::limits::txn_operations_max / 2;
constexpr std::size_t operation_overhead = 32;

bool keeps_expiry(const Change& change) {
    const auto& [now, wanted] = change;
    return now && wanted && now->lease == wanted->lease && has_ttl(*now) == has_ttl(*wanted) &&
           wanted->ttl.count() <= 0;
}

// A comparison of a range misses a deletion. A put that keeps the key's lease fails on a deleted key by
// itself, and any other put over a present key needs a comparison of its own.
bool needs_own_comparison(const Change& change, bool is_range_guarded) {
    return !is_range_guarded || (change.current && change.target && !keeps_expiry(change));
}

TxnOperation operation_of(const Change& change) {
    if (!change.target) return {TxnRemove{change.current->key}};
    const KeyValue& wanted = *change.target;
    if (keeps_expiry(change)) return {TxnPut{wanted.key, wanted.value, {.ignore_lease = true}}};
    return {TxnPut{wanted.key,
                   wanted.value,
                   {.lease = wanted.lease, .ttl = std::max(wanted.ttl, std::chrono::milliseconds{})}}};
}

// A failed comparison would skip only its own group. The group then reads a revision that cannot exist, so
// that the node rejects the whole transaction with future_revision.
Txn group_of(std::span<const Change> changes, bool is_range_guarded) {
    Txn group;
    for (const Change& change : changes) {
        if (needs_own_comparison(change, is_range_guarded))
            group.compares.push_back(mod_revision_of(
                key_of(change), Relation::equal, change.current ? change.current->mod_revision : Revision{}));
        group.success.push_back(operation_of(change));
    }
    if (!group.compares.empty())
        group.failure = {{TxnGet{key_of(changes.front()), {.revision = Revision{INT64_MAX}}}}};
    return group;
}

Txn transaction_of(const std::optional<KeyRange>& guarded, Revision base, std::span<const Change> changes) {
    Txn txn;
    if (guarded) {
        txn.compares = {
            {guarded->key, guarded->range_end, CompareTarget::mod_revision, Relation::less, base.value + 1}};
        txn.failure = {{TxnGet{guarded->key,
                               {.range_end = guarded->range_end,
                                .limit = 1,
                                .keys_only = true,
                                .mod_revision_min = Revision{base.value + 1}}}}};
    }
    for (std::size_t at = 0; at < changes.size(); at += group_size)
        txn.success.push_back(
            {group_of(changes.subspan(at, std::min(group_size, changes.size() - at)), guarded.has_value())});
    return txn;
}

// Returns at least one, unless there are no changes.
std::size_t count_for_one_transaction(std::span<const Change> changes, bool is_range_guarded) {
    std::size_t count = 0, bytes = 0;
    for (const Change& change : changes.first(std::min(changes.size(), group_size * group_size))) {
        const std::size_t uses =
            (needs_own_comparison(change, is_range_guarded) ? 2 : 1) + (count % group_size == 0 ? 1 : 0);
        bytes += uses * (key_of(change).size() + operation_overhead) +
                 (change.target ? change.target->value.size() : 0);
        if (count > 0 && bytes > wire::limits::usual_request_bytes) break;
        ++count;
    }
    return count;
}

Error changed_meanwhile(const std::string& what) {
    return {Code::compare_failed, what + " since the changes were listed"};
}

Result<Revision> write_part(Client& client, const Txn& txn) {
    const Result<TxnResult> result = client.txn(txn);
    const Code code = result ? Code::ok : result.error().code;
    if (code == Code::key_not_found) return changed_meanwhile("a key was deleted");
    if (code == Code::future_revision) return changed_meanwhile("a key was written or deleted");
    if (code == Code::lease_not_found) return changed_meanwhile("a lease has ended");
    if (!result) return result.error();
    if (result->succeeded) return result->revision;
    const std::vector<KeyValue>& newer = std::get<GetResult>(result->results.front().body).kvs;
    return changed_meanwhile(newer.empty() ? "a key was deleted"
                                           : go_quoted(newer.front().key) + " was written");
}

// An informer that resumes after a revision would miss the other objects of that revision.
Result<Revision> write_object(Client& client, Change change) {
    constexpr int attempts_max = 20;
    const std::string key = key_of(change);
    for (int attempt = 0; attempt < attempts_max; ++attempt) {
        const Revision expected = change.current ? change.current->mod_revision : Revision{};
        Result<TxnResult> result = client.txn(
            {{mod_revision_of(key, Relation::equal, expected)}, {operation_of(change)}, {{TxnGet{key}}}});
        if (!result) return result.error();
        if (result->succeeded) return result->revision;
        const std::vector<KeyValue>& present = std::get<GetResult>(result->results.front().body).kvs;
        std::optional<Change> next =
            kubernetes::replanned(change, present.empty() ? std::nullopt : std::optional(present.front()));
        if (!next) break;
        if (is_same_state(next->current, next->target)) return result->revision;
        change = std::move(*next);
    }
    return changed_meanwhile(go_quoted(key) + " was written or deleted");
}

// Returns the revision of the last write, or else `last`.
Result<Revision> write_objects(Client& client, const RevertPlan& plan, Revision last,
                               const std::function<bool(std::size_t changes)>& written) {
    std::vector<Change> adoptions;
    for (std::size_t done = plan.changes.size(); const Change& object : plan.objects) {
        Change change = object;
        if (plan.written_before_owners.contains(key_of(object)))
            change.target->value = kubernetes::without_owners(object.target->value);
        const Result<Revision> revision = write_object(client, change);
        if (!revision) return revision.error();
        last = *revision;
        if (!is_same_state(change.target, object.target))
            adoptions.emplace_back(Change{std::move(change.target), object.target}).current->mod_revision =
                last;
        if (!written(++done) && done < plan.size()) return Error{Code::closed, "interrupted"};
    }
    for (Change& adoption : adoptions) {
        const Result<Revision> revision = write_object(client, std::move(adoption));
        if (!revision) return revision.error();
        last = *revision;
    }
    return last;
}

}  // namespace

bool fits_one_transaction(const RevertPlan& plan) {
    return count_for_one_transaction(plan.changes, plan.guard.has_value()) == plan.changes.size();
}

Result<Revision> apply_revert(Client& client, const RevertPlan& plan,
                              const std::function<bool(std::size_t changes)>& written) {
    kubernetes::assert_invariants(plan);
    std::optional<KeyRange> guarded;
    if (plan.guard) {
        guarded = plan.guard->range;
        const Result<RangeSize> now = size_of(client, *guarded, {});
        if (!now) return now.error();
        if (now->keys < plan.guard->keys) return changed_meanwhile("a key was deleted");
    }
    Revision last = plan.base;
    for (std::span<const Change> left = plan.changes; !left.empty();) {
        const auto part = left.first(count_for_one_transaction(left, guarded.has_value()));
        left = left.subspan(part.size());
        if (guarded) guarded->range_end = left.empty() ? plan.guard->range.range_end : key_of(left.front());
        const Result<Revision> revision = write_part(client, transaction_of(guarded, plan.base, part));
        if (!revision) return revision.error();
        last = *revision;
        if (guarded) guarded->key = guarded->range_end;
        const std::size_t done = plan.changes.size() - left.size();
        if (!written(done) && done < plan.size()) return Error{Code::closed, "interrupted"};
    }
    const Result<void> reserved = kubernetes::reserve_node_ports(client, plan);
    if (!reserved && reserved.error().code != Code::permission_denied) return reserved.error();
    return write_objects(client, plan, last, written);
}

}  // namespace kvbus::kvctl
