#include "etcd/ranges/paged_calls.h"

#include <utility>

#include "etcd/ranges/reply_filler.h"
#include "etcd/replies/sending.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {
namespace {

// The repeated field of a call's reply. The loop thread adds the other fields, since it owns the header.
struct ReplyList {
    const Caller& caller;
    bool is_grpc;
    std::shared_ptr<LargeReply> encoded{};

    // A reply that runs out of budget frees what it has, and begins again when it may wait for memory.
    std::optional<Status> fill(const StoreView& view,
                               const std::function<std::optional<Status>(RangeReader&)>& add) {
        const auto attempt = [&](bool may_wait) {
            encoded = std::make_shared<LargeReply>(caller.gateway.shared.reply_budget, is_grpc);
            if (may_wait) encoded->claim().take_right_to_wait();
            RangeReader reader{caller, *encoded, view};
            std::optional<Status> failure = add(reader);
            encoded->claim().yield_right_to_wait();
            return failure;
        };
        const std::optional<Status> failure = attempt(false);
        return failure == Status(budget_exhausted) ? attempt(true) : failure;
    }
};

// `job` fills a ReplyList, which becomes `field`, and returns the rest of the Reply.
template <class Reply, class Job>
void answer_in_pages(Call& call, int field, Job job) {
    using Parts = std::pair<Reply, std::shared_ptr<LargeReply>>;
    const auto read = [job = std::move(job),
                       is_grpc = call.is_grpc()](const Caller& caller) -> OrStatus<Parts> {
        ReplyList list{caller, is_grpc};
        const OrStatus<Reply> rest = job(list);
        if (auto failure = failure_of(rest)) return *failure;
        return Parts{std::get<Reply>(rest), list.encoded};
    };
    call.on_worker(call.gateway().shared.reply_workers, {}, read, [&call, field](Parts& parts) {
        auto& [rest, encoded] = parts;
        call.complete(*rest.mutable_header());
        encoded->end_list({}, rest, field);
        answer_large(call, std::move(encoded));
    });
}

// No client takes this code for a refusal, or repeats the call because of it.
Status applied_without_reply(Revision revision, const Status& why) {
    return {GrpcCode::unknown, "kvbus: the write was applied at revision " + std::to_string(revision.value) +
                                   ", but the records of its reply cannot be returned: " + why.text};
}

OrStatus<pb::RangeReply> paged_range(ReplyList& list, const std::string& key, const GetOptions& options,
                                     Revision revision_min) {
    OrStatus<RangeSummary> outcome;
    const auto add = [&](RangeReader& reader) {
        return failure_of(outcome = add_range_records(reader, key, options));
    };
    if (auto failure = list.fill({.revision_min = revision_min}, add)) return *failure;
    const auto& summary = std::get<RangeSummary>(outcome);
    GetResult rest{.header = summary.header, .count = summary.count, .more = summary.more};
    return reply_of(rest);
}

// The records are read first. So a reply that is too large deletes nothing, and the history need not hold the
// deleted records, unless the range has changed in between.
OrStatus<pb::DeleteReply> paged_delete(ReplyList& list, const std::string& key,
                                       const RemoveOptions& options) {
    OrStatus<RangeSummary> outcome;
    const auto add = [&](RangeReader& reader) {
        return failure_of(outcome = add_deleted_records(reader, key, options));
    };
    if (auto failure = list.fill({}, add)) return *failure;
    const auto seen = std::get<RangeSummary>(outcome);

    Compare has_no_later_put = mod_revision_of(key, Relation::less, seen.header.revision.value + 1);
    has_no_later_put.range_end = options.range_end;
    const TxnOperation remove{TxnRemove{key, {.range_end = options.range_end}}};
    Result<TxnResult> done = list.caller.client.txn({{has_no_later_put}, {remove}, {remove}});
    if (!done) return status_of(done.error());
    const auto& removed = std::get<RemoveResult>(done->results.at(0).body);
    if (!done->succeeded || removed.deleted != seen.count) {
        if (auto failure = list.fill({.before = revision_before(*done)}, add))
            return applied_without_reply(done->revision, *failure);
    }
    return reply_of(*done).responses(0).response_delete_range();
}

OrStatus<pb::TxnReply> paged_txn(ReplyList& list, const Txn& txn) {
    Result<TxnResult> done = list.caller.client.txn(without_records(txn));
    if (!done) return status_of(done.error());
    const StoreView view{.before = revision_before(*done), .after = done->revision};
    pb::TxnReply bare = reply_of(*done);
    if (auto failure = list.fill(view, [&](RangeReader& reader) { return add_responses(reader, txn, bare); }))
        return view.before == view.after ? *failure : applied_without_reply(view.after, *failure);
    bare.clear_responses();
    return bare;
}

}  // namespace

void range_in_pages(Call& call, const std::string& key, const GetOptions& options) {
    const auto job = [key, options, revision_min = call.gateway().shared.highest_revision_sent()](
                         ReplyList& list) { return paged_range(list, key, options, revision_min); };
    answer_in_pages<pb::RangeReply>(call, pb::RangeReply::kKvsFieldNumber, job);
}

void delete_in_pages(Call& call, const std::string& key, const RemoveOptions& options) {
    const auto job = [key, options](ReplyList& list) { return paged_delete(list, key, options); };
    answer_in_pages<pb::DeleteReply>(call, pb::DeleteReply::kPrevKvsFieldNumber, job);
}

void txn_in_pages(Call& call, const std::shared_ptr<const Txn>& txn) {
    const auto job = [txn](ReplyList& list) { return paged_txn(list, *txn); };
    answer_in_pages<pb::TxnReply>(call, pb::TxnReply::kResponsesFieldNumber, job);
}

}  // namespace kvbus::etcd
