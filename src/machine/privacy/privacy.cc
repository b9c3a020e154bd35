// How the state machine applies an Erase.
#include "machine/privacy/privacy.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "base/overloaded.h"
#include "machine/answers.h"
#include "machine/machine_state.h"
#include "machine/mix.h"

namespace kvbus::machine {
namespace {

bool has_erased_value(const Answer& answer, const Erasures& erasures) {
    const auto is_among = [&](const std::vector<KeyValue>& records) {
        return std::ranges::any_of(records, [&](const KeyValue& record) {
            return !record.value.empty() && erasures.erases(record.key, record.mod_revision);
        });
    };
    const Overloaded has{[&](const PutAnswer& put) { return is_among(put.previous); },
                         [&](const DeleteAnswer& remove) { return is_among(remove.previous); },
                         [&](const RangeAnswer& range) { return is_among(range.kvs); },
                         [&](const TxnAnswer& txn) {
                             return std::ranges::any_of(txn.answers, [&](const Answer& each) {
                                 return has_erased_value(each, erasures);
                             });
                         },
                         [](const auto&) { return false; }};
    return std::visit(has, answer.body);
}

}  // namespace

std::uint64_t hash_of(const Privacy& privacy) {
    if (privacy.is_empty()) return 0;
    std::uint64_t hash = mix(1, privacy.erasures.count);
    for (const auto& [keys, through] : privacy.erasures.list)
        hash = mix(hash, hash_bytes(keys.key), std::uint64_t{keys.is_prefix}, through.value);
    for (const Grant& grant : privacy.grants)
        hash = mix(hash, grant.digest, grant.compacted.value);
    return hash;
}

Outcome Machine::State::erase(const Erase& command) {
    if (!privacy.erasures.add(command.keys, contents.revision)) return refuse(Code::too_large);
    privacy_hash = hash_of(privacy);
    last_erased = contents.revision;
    // Snapshots store the replies that are saved for retries.
    sessions.drop_answers([&](const Answer& answer) { return has_erased_value(answer, privacy.erasures); });
    if (command.compacts && contents.keys.compacted() < contents.revision)
        contents.keys.compact(contents.revision);
    // A watch could still read the values that the last compacted revision has replaced.
    compacted_on_request = {};
    update_retention();
    const IncrementAnswer number{static_cast<std::int64_t>(privacy.erasures.count)};
    return {Code::ok, contents.revision, 0, shared(number)};
}

const Privacy& Machine::privacy() const {
    return state_->privacy;
}

std::uint64_t Machine::purge_number() const {
    const Erasures& erasures = state_->privacy.erasures;
    // The loop asks in each iteration, so the list is searched only while a compaction is missing.
    const auto is_compacted = [&](const Erasure& erasure) { return erasure.through <= compacted(); };
    const auto compacted_entries = compacted() >= state_->last_erased
                                       ? std::ssize(erasures.list)
                                       : std::ranges::count_if(erasures.list, is_compacted);
    return erasures.count * (Erasures::entries_max + 1) + static_cast<std::uint64_t>(compacted_entries);
}

bool Machine::has_compacted_values() const {
    return state_->contents.keys.has_compacted_events();
}

}  // namespace kvbus::machine
