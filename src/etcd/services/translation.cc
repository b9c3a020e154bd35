#include "etcd/services/translation.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/check.h"
#include "base/overloaded.h"
#include "etcd/replies/layout.h"
#include "etcd/rpc/codec.h"
#include "etcd/rpc/errors.h"

namespace kvbus::etcd {
namespace {

std::optional<Status> validate_operation(const pb::Operation& operation) {
    if (operation.has_request_range()) return validate(operation.request_range());
    if (operation.has_request_put()) return validate(operation.request_put());
    if (operation.has_request_delete_range()) return validate(operation.request_delete_range());
    if (operation.has_request_txn()) return validate(operation.request_txn());
    return errors::key_not_found;
}

// The operand of another target counts as 0.
std::int64_t operand_of(const pb::Compare& compare) {
    switch (compare.target()) {
        case pb::Compare::VERSION:
            return compare.version();
        case pb::Compare::CREATE:
            return compare.create_revision();
        case pb::Compare::MOD:
            return compare.mod_revision();
        default:
            return compare.target() == pb::Compare::LEASE ? compare.lease() : 0;
    }
}

Compare compare_of(pb::Compare& given) {
    const std::int64_t operand = operand_of(given);
    Compare compare{.key = std::move(*given.mutable_key()),
                    .range_end = std::move(*given.mutable_range_end()),
                    .target = static_cast<CompareTarget>(given.target()),
                    .relation = static_cast<Relation>(given.result()),
                    .number = static_cast<std::uint64_t>(operand),
                    .value = given.target() == pb::Compare::VALUE ? given.value() : ""};
    if (operand >= 0 || compare.target == CompareTarget::lease) return compare;
    // Each version and revision is greater, so the outcome is that of comparing with one that none reaches.
    const bool holds = compare.relation == Relation::greater || compare.relation == Relation::not_equal;
    compare.relation = holds ? Relation::not_equal : Relation::equal;
    compare.number = std::numeric_limits<std::int64_t>::max();
    return compare;
}

TxnOperation operation_of(pb::Operation& operation) {
    if (operation.has_request_range())
        return {TxnGet{operation.request_range().key(), options_of(operation.request_range())}};
    if (operation.has_request_delete_range())
        return {
            TxnRemove{operation.request_delete_range().key(), options_of(operation.request_delete_range())}};
    if (operation.has_request_txn()) return {txn_of(*operation.mutable_request_txn())};
    pb::Put& put = *operation.mutable_request_put();
    return {TxnPut{put.key(), std::move(*put.mutable_value()), options_of(put)}};
}

bool has_written(const TxnOperationResult& result) {
    if (const auto* inner = std::get_if<TxnResult>(&result.body))
        return std::ranges::any_of(inner->results, has_written);
    const auto* removed = std::get_if<RemoveResult>(&result.body);
    return removed != nullptr ? removed->deleted > 0 : std::holds_alternative<PutResult>(result.body);
}

// No key has the first revision, so that bound excludes all keys, as a negative one does.
Revision upper_bound_of(std::int64_t revision) {
    return revision < 0 ? Revision{1} : revision_of(revision);
}

// Answers carry `current` up to the transaction's first write, and its own revision from there on.
pb::TxnReply txn_reply_of(TxnResult& result, Revision current, Revision revision) {
    auto reply = reply_at<pb::TxnReply>(revision);
    reply.set_succeeded(result.succeeded);
    for (TxnOperationResult& each : result.results) {
        pb::OperationReply& to = *reply.add_responses();
        const Revision before = std::exchange(current, has_written(each) ? revision : current);
        std::visit(Overloaded{[&](GetResult& got) {
                                  got.header.revision = current;
                                  *to.mutable_response_range() = reply_of(got);
                              },
                              [&](PutResult& put) {
                                  put.revision = current;
                                  *to.mutable_response_put() = reply_of(put);
                              },
                              [&](RemoveResult& removed) {
                                  removed.revision = current;
                                  *to.mutable_response_delete_range() = reply_of(removed);
                              },
                              [&](TxnResult& inner) {
                                  *to.mutable_response_txn() = txn_reply_of(inner, before, revision);
                              },
                              [](auto&) { KV_CHECK(false, "etcd has no such operation"); }},
                   each.body);
    }
    return reply;
}

}  // namespace

Revision revision_of(std::int64_t number) {
    return Revision{static_cast<std::uint64_t>(std::max<std::int64_t>(number, 0))};
}

LeaseId lease_id_of(std::int64_t number) {
    return LeaseId{static_cast<std::uint64_t>(number)};
}

std::optional<Status> validate(const pb::Range& request) {
    if (request.key().empty()) return errors::no_key;
    if (!pb::Range::Order_IsValid(request.sort_order()) || !pb::Range::Target_IsValid(request.sort_target()))
        return errors::invalid_sort;
    return std::nullopt;
}

std::optional<Status> validate(const pb::Put& request) {
    if (request.key().empty()) return errors::no_key;
    if (request.ignore_value() && !request.value().empty()) return errors::value_provided;
    if (request.ignore_lease() && request.lease() != 0) return errors::lease_provided;
    return std::nullopt;
}

std::optional<Status> validate(const pb::Delete& request) {
    if (request.key().empty()) return errors::no_key;
    return std::nullopt;
}

std::optional<Status> validate(const pb::Txn& request) {
    for (const pb::Compare& compare : request.compare()) {
        if (compare.key().empty()) return errors::no_key;
        if (!pb::Compare::Result_IsValid(compare.result()) || !pb::Compare::Target_IsValid(compare.target()))
            return Status{GrpcCode::invalid_argument, "a comparison has an unknown result or target"};
    }
    for (const auto* branch : {&request.success(), &request.failure()}) {
        for (const pb::Operation& operation : *branch)
            if (auto error = validate_operation(operation)) return error;
    }
    return std::nullopt;
}

GetOptions options_of(const pb::Range& request) {
    return {.range_end = request.range_end(),
            .limit = static_cast<std::uint64_t>(std::max<std::int64_t>(request.limit(), 0)),
            .serializable = request.serializable(),
            .keys_only = request.keys_only(),
            .count_only = request.count_only(),
            .revision = revision_of(request.revision()),
            .sort_order = static_cast<SortOrder>(request.sort_order()),
            .sort_target = static_cast<SortTarget>(request.sort_target()),
            .mod_revision_min = revision_of(request.min_mod_revision()),
            .mod_revision_max = upper_bound_of(request.max_mod_revision()),
            .create_revision_min = revision_of(request.min_create_revision()),
            .create_revision_max = upper_bound_of(request.max_create_revision())};
}

PutOptions options_of(const pb::Put& request) {
    return {.lease = lease_id_of(request.lease()),
            .prev_kv = request.prev_kv(),
            .ignore_value = request.ignore_value(),
            .ignore_lease = request.ignore_lease()};
}

RemoveOptions options_of(const pb::Delete& request) {
    return {.range_end = request.range_end(), .prev_kv = request.prev_kv()};
}

Txn txn_of(pb::Txn& request) {
    Txn txn;
    for (pb::Compare& compare : *request.mutable_compare())
        txn.compares.push_back(compare_of(compare));
    for (pb::Operation& operation : *request.mutable_success())
        txn.success.push_back(operation_of(operation));
    for (pb::Operation& operation : *request.mutable_failure())
        txn.failure.push_back(operation_of(operation));
    return txn;
}

pb::KeyValue message_of(KeyValue& kv) {
    pb::KeyValue message;
    message.set_key(std::move(kv.key));
    message.set_value(std::move(kv.value));
    message.set_create_revision(signed_of(kv.create_revision));
    message.set_mod_revision(signed_of(kv.mod_revision));
    message.set_version(static_cast<std::int64_t>(kv.version));
    message.set_lease(signed_of(kv.lease));
    return message;
}

pb::Permission message_of(const Permission& permission) {
    pb::Permission message;
    message.set_permtype(static_cast<pb::Permission::Type>(static_cast<int>(permission.access) - 1));
    message.set_key(permission.key);
    message.set_range_end(permission.range_end);
    return message;
}

pb::RangeReply reply_of(GetResult& result) {
    auto reply = reply_at<pb::RangeReply>(result.header.revision);
    for (KeyValue& kv : result.kvs)
        *reply.add_kvs() = message_of(kv);
    reply.set_more(result.more);
    reply.set_count(static_cast<std::int64_t>(result.count));
    return reply;
}

pb::PutReply reply_of(PutResult& result) {
    auto reply = reply_at<pb::PutReply>(result.revision);
    if (result.previous) *reply.mutable_prev_kv() = message_of(*result.previous);
    return reply;
}

pb::DeleteReply reply_of(RemoveResult& result) {
    auto reply = reply_at<pb::DeleteReply>(result.revision);
    reply.set_deleted(static_cast<std::int64_t>(result.deleted));
    for (KeyValue& kv : result.previous)
        *reply.add_prev_kvs() = message_of(kv);
    return reply;
}

Revision revision_before(const TxnResult& result) {
    return Revision{result.revision.value - (std::ranges::any_of(result.results, has_written) ? 1 : 0)};
}

pb::TxnReply reply_of(TxnResult& result) {
    return txn_reply_of(result, revision_before(result), result.revision);
}

std::vector<EncodedEvent> encode_events(const std::vector<WatchEvent>& events) {
    std::vector<EncodedEvent> encoded;
    encoded.reserve(events.size());
    for (const WatchEvent& event : events)
        encoded.push_back({event.kv.mod_revision, encode_event(event)});
    return encoded;
}

std::string json_element_of(const EncodedEvent& event) {
    pb::WatchReply reply;
    KV_CHECK(reply.ParseFromString(event.field));
    return ',' + json_of(reply.events(0));
}

}  // namespace kvbus::etcd
