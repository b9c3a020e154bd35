#include "etcd/ranges/reply_filler.h"

#include <utility>

#include "base/check.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {
namespace {

template <class Reply>
RangeReader::Sink sink_into(LargeReply& reply, pb::KeyValue* (Reply::*add)()) {
    return [&reply, add, list = reply.mark()](std::span<KeyValue> records) {
        Reply part;
        for (KeyValue& record : records)
            *(part.*add)() = message_of(record);
        return reply.add_elements(list, part);
    };
}

// Appends the reply to one operation of a transaction, as a whole message.
struct OperationFiller {
    RangeReader& reader;
    const pb::OperationReply& bare;
    LargeReply::Mark start = reader.reply.mark();

    std::optional<Status> operator()(const TxnGet& get) const {
        pb::RangeReply rest = bare.response_range();
        if (get.options.count_only) return reader.reply.add_message(rest);
        const auto summary = add_range_records(reader, get.key, get.options);
        if (auto failure = failure_of(summary)) return failure;
        rest.set_more(std::get<RangeSummary>(summary).more);
        reader.reply.end_list(start, rest, pb::RangeReply::kKvsFieldNumber);
        return std::nullopt;
    }

    std::optional<Status> operator()(const TxnPut& put) const {
        pb::PutReply whole = bare.response_put();
        const auto keep = [&](std::span<KeyValue> records) {
            if (!records.empty()) *whole.mutable_prev_kv() = message_of(records.front());
            return std::optional<Status>();
        };
        if (put.options.prev_kv) {
            if (auto failure = failure_of(reader.read(put.key, {}, keep))) return failure;
        }
        reader.view.written.push_back({put.key, {}});
        return reader.reply.add_message(whole);
    }

    std::optional<Status> operator()(const TxnRemove& remove) const {
        if (remove.options.prev_kv) {
            if (auto failure = failure_of(add_deleted_records(reader, remove.key, remove.options)))
                return failure;
        }
        reader.view.written.push_back({remove.key, remove.options.range_end});
        reader.reply.end_list(start, bare.response_delete_range(), pb::DeleteReply::kPrevKvsFieldNumber);
        return std::nullopt;
    }

    std::optional<Status> operator()(const Txn& inner) const {
        if (auto failure = add_responses(reader, inner, bare.response_txn())) return failure;
        pb::TxnReply rest = bare.response_txn();
        rest.clear_responses();
        reader.reply.end_list(start, rest, pb::TxnReply::kResponsesFieldNumber);
        return std::nullopt;
    }

    std::optional<Status> operator()(const auto& /*operation*/) const {
        KV_CHECK(false, "etcd has no such operation");
    }
};

}  // namespace

Txn without_records(Txn txn) {
    for (auto* branch : {&txn.success, &txn.failure}) {
        for (TxnOperation& each : *branch) {
            if (auto* get = std::get_if<TxnGet>(&each.body)) get->options.count_only = true;
            if (auto* put = std::get_if<TxnPut>(&each.body)) put->options.prev_kv = false;
            if (auto* remove = std::get_if<TxnRemove>(&each.body)) remove->options.prev_kv = false;
            if (auto* inner = std::get_if<Txn>(&each.body)) *inner = without_records(std::move(*inner));
        }
    }
    return txn;
}

OrStatus<RangeSummary> add_range_records(const RangeReader& reader, const std::string& key,
                                         const GetOptions& options) {
    return reader.read(key, options, sink_into(reader.reply, &pb::RangeReply::add_kvs));
}

OrStatus<RangeSummary> add_deleted_records(const RangeReader& reader, const std::string& key,
                                           const RemoveOptions& options) {
    return reader.read(key, {.range_end = options.range_end},
                       sink_into(reader.reply, &pb::DeleteReply::add_prev_kvs));
}

std::optional<Status> add_responses(RangeReader& reader, const Txn& txn, const pb::TxnReply& bare) {
    const std::vector<TxnOperation>& branch = bare.succeeded() ? txn.success : txn.failure;
    KV_CHECK(std::cmp_equal(branch.size(), bare.responses_size()));
    const LargeReply::Mark list = reader.reply.mark();
    auto response = bare.responses().begin();
    for (const TxnOperation& operation : branch) {
        reader.reply.begin_element(list);
        const OperationFiller filler{reader, *response++};
        if (auto failure = std::visit(filler, operation.body)) return failure;
        reader.reply.wrap(filler.start, filler.bare, filler.bare.body_case());
        reader.reply.end_element(filler.start, pb::TxnReply::kResponsesFieldNumber);
    }
    return std::nullopt;
}

}  // namespace kvbus::etcd
