#include "kvctl/undo/revert.h"

#include <algorithm>
#include <utility>

#include "kvctl/lease_lookup.h"
#include "kvctl/range_pages.h"
#include "kvctl/text_forms.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

// Each level of a transaction leaves its nested ones what it has not used of max-txn-ops.
constexpr std::size_t group_size = wire::limits::txn_operations_max / 2;
constexpr std::size_t operation_overhead = 32;

const std::string& key_of(const Change& change) {
    return (change.before ? change.before : change.after)->key;
}

// A comparison of a range misses a deletion. A put that keeps the key's lease fails on a deleted key by
// itself, and any other put over a present key needs a comparison of its own.
bool needs_own_comparison(const Change& change) {
    return change.before && change.after &&
           (!expire_alike(*change.before, *change.after) || change.after->ttl.count() > 0);
}

TxnOperation operation_of(const Change& change) {
    if (!change.after) return {TxnRemove{change.before->key}};
    const KeyValue& wanted = *change.after;
    if (change.before && !needs_own_comparison(change))
        return {TxnPut{wanted.key, wanted.value, {.ignore_lease = true}}};
    return {TxnPut{wanted.key,
                   wanted.value,
                   {.lease = wanted.lease, .ttl = std::max(wanted.ttl, std::chrono::milliseconds{})}}};
}

Txn transaction_of(const KeyRange& range, Revision base, std::span<const Change> changes) {
    Txn txn;
    txn.compares = {
        {range.key, range.range_end, CompareTarget::mod_revision, Relation::less, base.value + 1}};
    txn.failure = {{TxnGet{range.key,
                           {.range_end = range.range_end,
                            .limit = 1,
                            .keys_only = true,
                            .mod_revision_min = Revision{base.value + 1}}}}};
    for (std::size_t index = 0; index < changes.size(); ++index) {
        const Change& change = changes[index];
        if (needs_own_comparison(change))
            txn.compares.push_back(
                mod_revision_of(key_of(change), Relation::equal, change.before->mod_revision));
        if (index % group_size == 0) txn.success.push_back({Txn{}});
        std::get<Txn>(txn.success.back().body).success.push_back(operation_of(change));
    }
    return txn;
}

Error changed_meanwhile(const std::string& what) {
    return {Code::compare_failed, what + " since the changes were listed"};
}

Result<Revision> write_part(Client& client, const KeyRange& range, Revision base,
                            std::span<const Change> changes) {
    const Result<TxnResult> result = client.txn(transaction_of(range, base, changes));
    if (!result && result.error().code == Code::key_not_found) return changed_meanwhile("a key was deleted");
    if (!result && result.error().code == Code::lease_not_found)
        return changed_meanwhile("a lease has ended");
    if (!result) return result.error();
    if (result->succeeded) return result->revision;
    const std::vector<KeyValue>& newer = std::get<GetResult>(result->results.front().body).kvs;
    return changed_meanwhile(newer.empty() ? "a key was deleted"
                                           : go_quoted(newer.front().key) + " was written");
}

Result<void> settle_leases(Client& client, RevertPlan& plan, bool restores_without_leases) {
    std::vector<LeaseId> leases;
    for (const Change& change : plan.changes)
        if (change.after && change.after->lease) leases.push_back(change.after->lease);
    std::ranges::sort(leases);
    leases.erase(std::unique(leases.begin(), leases.end()), leases.end());
    const Result<LeaseTimes> live = granted_times(client, std::move(leases));
    if (!live) return live.error();
    for (Change& change : std::exchange(plan.changes, {})) {
        const bool has_ended = change.after && change.after->lease && !live->contains(change.after->lease);
        if (has_ended && restores_without_leases) change.after->lease = {};
        (has_ended && !restores_without_leases ? plan.skipped : plan.changes).push_back(std::move(change));
    }
    return {};
}

}  // namespace

Result<RevertPlan> plan_revert(Client& client, const KeyRange& range, const PageSource& wanted,
                               const RevertOptions& options) {
    const Result<RangeSize> size = size_of(client, range, options.base);
    if (!size) return size.error();
    RevertPlan plan{range, size->revision, size->keys};
    client::Pager present = pager_of(range, plan.base, true);
    std::uint64_t compared = 0;
    RevisionDiff diff(
        [&] {
            auto page = present.next(client);
            if (page) options.progress(compared += page->size(), plan.keys);
            return page;
        },
        wanted, RevisionDiff::By::value_and_expiry);
    for (;;) {
        Result<std::optional<Change>> change = diff.next();
        if (!change) return change.error();
        if (!*change) break;
        plan.changes.push_back(std::move(**change));
    }
    if (const Result<void> settled = settle_leases(client, plan, options.restores_without_leases); !settled)
        return settled.error();
    return plan;
}

bool drops_ttl(const Change& change) {
    return change.before && change.after && change.before->ttl.count() > 0 &&
           change.after->ttl.count() <= 0 && !change.after->lease;
}

std::size_t count_for_one_transaction(std::span<const Change> changes) {
    std::size_t count = 0, bytes = 0, comparisons = 1;
    for (const Change& change : changes.first(std::min(changes.size(), group_size * group_size))) {
        const std::size_t uses = needs_own_comparison(change) ? 2 : 1;
        comparisons += uses - 1;
        bytes += uses * (key_of(change).size() + operation_overhead) +
                 (change.after ? change.after->value.size() : 0);
        if (count > 0 && (bytes > wire::limits::usual_request_bytes || comparisons > group_size)) break;
        ++count;
    }
    return count;
}

Result<Revision> apply_revert(Client& client, const RevertPlan& plan,
                              const std::function<bool(std::size_t changes)>& written) {
    const Result<RangeSize> now = size_of(client, plan.range, {});
    if (!now) return now.error();
    if (now->keys < plan.keys) return changed_meanwhile("a key was deleted");
    Revision last = now->revision;
    KeyRange rest = plan.range;
    for (std::span<const Change> left = plan.changes; !left.empty();) {
        const auto part = left.first(count_for_one_transaction(left));
        left = left.subspan(part.size());
        const KeyRange covered{rest.key, left.empty() ? rest.range_end : key_of(left.front())};
        const Result<Revision> revision = write_part(client, covered, plan.base, part);
        if (!revision) return revision.error();
        last = *revision;
        rest.key = covered.range_end;
        if (!written(plan.changes.size() - left.size()) && !left.empty())
            return Error{Code::closed, "interrupted"};
    }
    return last;
}

}  // namespace kvbus::kvctl
