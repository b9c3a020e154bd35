#include <algorithm>

#include "base/overloaded.h"
#include "machine/machine.h"

namespace kvbus::machine {
namespace {

// Whether any operation of a transaction is such a one, in whatever branch: which is taken only its
// application tells.
template <class IsSuch>
bool has_any(const Txn& txn, const IsSuch& is_such) {
    const auto among = [&](const std::vector<Operation>& branch) {
        return std::ranges::any_of(branch, [&](const Operation& operation) {
            const auto* inner = std::get_if<Txn>(&operation.body);
            return inner != nullptr ? has_any(*inner, is_such) : is_such(operation);
        });
    };
    return among(txn.success) || among(txn.failure);
}

bool reads(const Operation& operation) {
    return std::holds_alternative<RangeQuery>(operation.body);
}

Level level_of_value(std::string_view value) {
    return value.size() > early_value_bytes_max ? level_large_commands : level_first;
}

Level level_of_put(const Put& put) {
    return std::max(level_of_value(put.value), put.is_level_trial ? level_of_trials : level_first);
}

Level level_of_txn(const Txn& txn, std::size_t depth) {
    if (depth > early_txn_depth_max) return level_large_commands;
    Level level = level_first;
    for (const Compare& compare : txn.compares)
        level = std::max(level, level_of_value(compare.value));
    for (const auto* branch : {&txn.success, &txn.failure}) {
        for (const Operation& operation : *branch) {
            if (const auto* put = std::get_if<Put>(&operation.body))
                level = std::max(level, level_of_put(*put));
            if (const auto* inner = std::get_if<Txn>(&operation.body))
                level = std::max(level, level_of_txn(*inner, depth + 1));
        }
    }
    return level;
}

bool may_grow(const Txn& txn) {
    return has_any(txn, [](const Operation& operation) {
        return !reads(operation) && !std::holds_alternative<Delete>(operation.body);
    });
}

}  // namespace

bool answers_records(const Change& change) {
    return std::visit(Overloaded{[](const Put& put) { return put.prev_kv; },
                                 [](const Delete& remove) { return remove.prev_kv; },
                                 [](const Txn&) { return true; }, [](const auto&) { return false; }},
                      change);
}

bool only_reads(const Txn& txn) {
    return !has_any(txn, [](const Operation& operation) { return !reads(operation); });
}

Level level_of(const Change& change) {
    return std::visit(Overloaded{[](const Put& put) { return level_of_put(put); },
                                 [](const Txn& txn) { return level_of_txn(txn, 1); },
                                 []<class Other>(const Other&) { return Other::level; }},
                      change);
}

bool may_grow(const Change& change) {
    return std::visit(
        Overloaded{[](const Delete&) { return false; }, [](const Compact&) { return false; },
                   [](const ChangeAuth&) { return false; }, [](const LeaseRevoke&) { return false; },
                   [](const LeaseKeepAlive&) { return false; }, [](const Txn& txn) { return may_grow(txn); },
                   [](const auto&) { return true; }},
        change);
}

}  // namespace kvbus::machine
