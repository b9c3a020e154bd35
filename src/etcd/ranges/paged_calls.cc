// Serves requests whose records are more than one answer of a node should hold. The node has applied nothing
// of them. Owned by the loop thread.
//
// Invariant: once a write is applied, the call ends with its reply, a timeout, or an error that says so.
#include <algorithm>
#include <utility>

#include "etcd/ranges/record_list.h"
#include "etcd/replies/pacer.h"
#include "etcd/replies/paged_reply.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {
namespace {

// Leaves the same writes, comparisons and counts. Returns the oldest revision that an operation names.
Revision drop_records(Txn& txn) {
    Revision oldest = machine::revision_max;
    for (auto* branch : {&txn.success, &txn.failure}) {
        for (TxnOperation& each : *branch) {
            if (auto* get = std::get_if<TxnGet>(&each.body)) {
                get->options.count_only = true;
                if (get->options.revision) oldest = std::min(oldest, get->options.revision);
            }
            if (auto* put = std::get_if<TxnPut>(&each.body)) put->options.prev_kv = false;
            if (auto* remove = std::get_if<TxnRemove>(&each.body)) remove->options.prev_kv = false;
            if (auto* inner = std::get_if<Txn>(&each.body)) oldest = std::min(oldest, drop_records(*inner));
        }
    }
    return oldest;
}

// Finds the lists that `bare` lacks. The view follows the writes.
void plan_lists(const Txn& txn, pb::TxnReply& bare, StoreView& view, std::vector<ReplyPlan::List>& lists) {
    const std::vector<TxnOperation>& branch = bare.succeeded() ? txn.success : txn.failure;
    KV_CHECK(std::cmp_equal(branch.size(), bare.responses_size()));
    auto response = bare.mutable_responses()->begin();
    for (const TxnOperation& each : branch) {
        pb::OperationReply& reply = *response++;
        if (const auto* get = std::get_if<TxnGet>(&each.body)) {
            if (!get->options.count_only && reply.response_range().count() > 0)
                lists.push_back({reply.mutable_response_range(),
                                 pb::RangeReply::kKvsFieldNumber,
                                 {get->key, get->options, view}});
        } else if (const auto* put = std::get_if<TxnPut>(&each.body)) {
            if (put->options.prev_kv)
                lists.push_back(
                    {reply.mutable_response_put(), pb::PutReply::kPrevKvFieldNumber, {put->key, {}, view}});
            view.written->push_back({put->key, {}});
        } else if (const auto* remove = std::get_if<TxnRemove>(&each.body)) {
            if (remove->options.prev_kv && reply.response_delete_range().deleted() > 0)
                lists.push_back({reply.mutable_response_delete_range(),
                                 pb::DeleteReply::kPrevKvsFieldNumber,
                                 {remove->key, {.range_end = remove->options.range_end}, view}});
            view.written->push_back({remove->key, remove->options.range_end});
        } else {
            plan_lists(std::get<Txn>(each.body), *reply.mutable_response_txn(), view, lists);
        }
        view.writes = view.written->size();
    }
}

// Returns the smallest range that includes all lists, of which there is at least one.
machine::OwnedSpan span_of(const std::vector<ReplyPlan::List>& lists) {
    machine::OwnedSpan all{lists.front().selection.key, {}};
    for (const ReplyPlan::List& list : lists) {
        const auto& [key, options, view] = list.selection;
        const std::string end = options.range_end.empty() ? client::key_after(key) : options.range_end;
        all.key = std::min(all.key, key);
        if (!all.view().is_open_ended())
            all.range_end = end == open_end() ? end : std::max(all.range_end, end);
    }
    return all;
}

// The pin begins before the write, which may compact the very records that it replaces. `unwrap` may make a
// part of the transaction's reply the whole.
void run_in_pages(Call& call, const std::shared_ptr<const Txn>& txn, void (*unwrap)(ReplyPlan&) = nullptr) {
    const auto bare = std::make_shared<Txn>(*txn);
    const Revision oldest = drop_records(*bare);
    const RevisionPin pin(call, {open_end(), open_end()}, oldest);
    auto answer = [&call, txn, unwrap, oldest, pin = pin](Result<TxnResult>& done) mutable {
        if (!done) {
            pin.end();
            return call.fail(done.error());
        }
        call.caller().note_token_accepted();
        StoreView view{revision_before(*done), done->revision,
                       std::make_shared<std::vector<machine::OwnedSpan>>()};
        const auto reply = std::make_shared<pb::TxnReply>(reply_of(*done));
        ReplyPlan plan{
            reply, reply->mutable_header(), {}, view.before == view.after ? Revision{} : view.after};
        plan_lists(*txn, *reply, view, plan.lists);
        pin.narrow(std::min(oldest, view.before), view.after);
        if (!plan.lists.empty()) pin.narrow(span_of(plan.lists));
        if (unwrap != nullptr) unwrap(plan);
        answer_in_pages(call, std::move(plan), pin);
    };
    pin.begin([&call, bare, answer] { call.client().txn_async(*bare, call.on_result(answer)); });
}

void unwrap_delete(ReplyPlan& plan) {
    pb::DeleteReply* only =
        static_cast<pb::TxnReply&>(*plan.reply).mutable_responses(0)->mutable_response_delete_range();
    plan.reply = {plan.reply, only};
    plan.header = only->mutable_header();
}

// A delete whose reply could never be sent deletes nothing.
struct DeleteCheck {
    RevisionPin pin;
    RecordList records;
    std::shared_ptr<const Txn> remove;
};

void delete_if_small_enough(Call& call, const std::shared_ptr<DeleteCheck>& check) {
    check->records.measure_page(check->pin, page_bytes_max,
                                [&call, check](const std::optional<Status>& failure) {
                                    if (!failure && !check->records.is_measured())
                                        return delete_if_small_enough(call, check);
                                    check->pin.end();
                                    if (failure) return call.finish(*failure);
                                    run_in_pages(call, check->remove, unwrap_delete);
                                });
}

}  // namespace

void range_in_pages(Call& call, const std::string& key, const GetOptions& options) {
    call.queue_large_read([&call, key, options] {
        const auto reply = std::make_shared<pb::RangeReply>();
        const Selection selection{
            key, options, {.revision_min = call.gateway().shared.highest_revision_sent()}};
        answer_in_pages(
            call,
            {reply, reply->mutable_header(), {{reply.get(), pb::RangeReply::kKvsFieldNumber, selection}}},
            RevisionPin(call, {key, options.range_end}, options.revision));
    });
}

void delete_in_pages(Call& call, const std::string& key, const RemoveOptions& options) {
    delete_if_small_enough(
        call, std::shared_ptr<DeleteCheck>(
                  new DeleteCheck{{call, {key, options.range_end}, {}},
                                  {{key, {.range_end = options.range_end}}, call.gateway().shared.sort_bytes},
                                  std::make_shared<const Txn>(Txn{{}, {{TxnRemove{key, options}}}, {}})}));
}

void txn_in_pages(Call& call, const std::shared_ptr<const Txn>& txn) {
    run_in_pages(call, txn);
}

}  // namespace kvbus::etcd
