#include "client/operations.h"

#include <utility>

#include "base/overloaded.h"
#include "machine/key_span.h"

namespace kvbus {

std::string prefix_end(std::string_view prefix) {
    return machine::OwnedSpan::of_prefix(prefix).range_end;
}

Compare version_of(std::string key, Relation relation, std::uint64_t version) {
    return {.key = std::move(key), .target = CompareTarget::version, .relation = relation, .number = version};
}
Compare create_revision_of(std::string key, Relation relation, std::uint64_t revision) {
    return {.key = std::move(key),
            .target = CompareTarget::create_revision,
            .relation = relation,
            .number = revision};
}
Compare mod_revision_of(std::string key, Relation relation, std::uint64_t revision) {
    return {.key = std::move(key),
            .target = CompareTarget::mod_revision,
            .relation = relation,
            .number = revision};
}
Compare lease_of(std::string key, Relation relation, LeaseId lease) {
    return {
        .key = std::move(key), .target = CompareTarget::lease, .relation = relation, .number = lease.value};
}
Compare value_of(std::string key, Relation relation, std::string value) {
    return {.key = std::move(key),
            .target = CompareTarget::value,
            .relation = relation,
            .value = std::move(value)};
}

namespace client {
namespace {

machine::Compare compare_of(const Compare& compare) {
    return {.key = compare.key,
            .range_end = compare.range_end,
            .target = compare.target,
            .relation = compare.relation,
            .number = compare.number,
            .value = compare.value};
}

std::vector<machine::Operation> operations_of(const std::vector<TxnOperation>& operations) {
    std::vector<machine::Operation> result;
    result.reserve(operations.size());
    for (const TxnOperation& operation : operations) {
        result.push_back(std::visit(
            Overloaded{
                [](const TxnPut& put) { return machine::Operation{put_of(put.key, put.value, put.options)}; },
                [](const TxnGet& get) { return machine::Operation{query_of(get.key, get.options)}; },
                [](const TxnRemove& remove) {
                    return machine::Operation{remove_of(remove.key, remove.options)};
                },
                [](const TxnAppend& append) {
                    return machine::Operation{machine::Append{append.key, append.value}};
                },
                [](const TxnIncrement& increment) {
                    return machine::Operation{machine::Increment{increment.key, increment.delta}};
                },
                [](const Txn& txn) { return machine::Operation{txn_of(txn)}; }},
            operation.body));
    }
    return result;
}

}  // namespace

machine::Put put_of(std::string_view key, std::string_view value, const PutOptions& options) {
    return {.key = key,
            .value = value,
            .lease = options.lease,
            .ttl = options.ttl,
            .prev_kv = options.prev_kv,
            .ignore_value = options.ignore_value,
            .ignore_lease = options.ignore_lease};
}

machine::Delete remove_of(std::string_view key, const RemoveOptions& options) {
    return {.key = key, .range_end = options.range_end, .prev_kv = options.prev_kv};
}

machine::RangeQuery query_of(std::string_view key, const GetOptions& options) {
    return {.key = key,
            .range_end = options.range_end,
            .limit = options.limit,
            .revision = options.revision,
            .sort_order = options.sort_order,
            .sort_target = options.sort_target,
            .keys_only = options.keys_only,
            .count_only = options.count_only,
            .mod_revision_min = options.mod_revision_min,
            .mod_revision_max = options.mod_revision_max,
            .create_revision_min = options.create_revision_min,
            .create_revision_max = options.create_revision_max};
}

machine::Txn txn_of(const Txn& txn) {
    machine::Txn result;
    for (const Compare& compare : txn.compares)
        result.compares.push_back(compare_of(compare));
    result.success = operations_of(txn.success);
    result.failure = operations_of(txn.failure);
    return result;
}

}  // namespace client
}  // namespace kvbus
