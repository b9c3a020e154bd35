// Brings the keys of a range back to an earlier state, by new writes. One thread.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include <kvbus/client.h>

#include "kvctl/key_range.h"
#include "kvctl/revision_diff.h"

namespace kvbus::kvctl {

// In a change, `before` is the key as it is, and `after` as it is to be.
struct RevertPlan {
    KeyRange range;
    Revision base;                  // at which the present keys were read
    std::uint64_t keys = 0;         // in the range at that revision
    std::vector<Change> changes{};  // in key order
    std::vector<Change> skipped{};  // because the lease of `after` has ended
};

struct RevertOptions {
    bool restores_without_leases = false;  // a key whose lease has ended comes back without one
    Revision base{};                       // none: now
    std::function<void(std::uint64_t keys_compared, std::uint64_t of)> progress = [](auto...) {};
};

// A key stays as it is if it has the wanted value and expires alike. `wanted` tells TTLs.
[[nodiscard]] Result<RevertPlan> plan_revert(Client& client, const KeyRange& range, const PageSource& wanted,
                                             const RevertOptions& options);

// The history has no TTLs, so the key may have had one before, too.
[[nodiscard]] bool drops_ttl(const Change& change);

// The number of leading changes that one transaction takes, under the nodes' default limits; at least one.
[[nodiscard]] std::size_t count_for_one_transaction(std::span<const Change> changes);

// Takes as many transactions as it needs, and reports the number of changes that are written after each.
// `written` returns whether to go on. Each is applied only if nothing in its part of the range has changed
// since the plan. Errors: compare_failed, which names a key if it can; closed (it was not to go on); those of
// the client.
[[nodiscard]] Result<Revision> apply_revert(Client& client, const RevertPlan& plan,
                                            const std::function<bool(std::size_t changes)>& written);

}  // namespace kvbus::kvctl
