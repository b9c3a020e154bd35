// The service KV.
#include <algorithm>
#include <utility>

#include "client/paging/page_reads.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "machine/range_order.h"

namespace kvbus::etcd {
namespace {

// After this time, a serializable read of a separate kvetcd falls back to the local node.
constexpr Duration first_read_timeout = std::chrono::milliseconds{500};

constexpr std::size_t whole_range_bytes_max = 1 << 20;  // A longer range is sent in pages.

constexpr auto as_reply = [](auto& result) { return reply_of(result); };

// Returns the size of the puts in the larger branch.
std::size_t bytes_put_by(const pb::Txn& txn) {
    const auto sum_of = [](const auto& operations) {
        std::size_t bytes = 0;
        for (const pb::Operation& each : operations)
            bytes += each.has_request_txn()
                         ? bytes_put_by(each.request_txn())
                         : each.request_put().key().size() + each.request_put().value().size();
        return bytes;
    };
    return std::max(sum_of(txn.success()), sum_of(txn.failure()));
}

std::size_t memory_of_parts(const Txn& txn) {
    std::size_t bytes = txn.compares.capacity() * sizeof(Compare);
    for (const auto* branch : {&txn.success, &txn.failure}) {
        bytes += branch->capacity() * sizeof(TxnOperation);
        for (const TxnOperation& each : *branch)
            if (const auto* inner = std::get_if<Txn>(&each.body)) bytes += memory_of_parts(*inner);
    }
    return bytes;
}

// Returns false if there is no memory for the whole reply. It must then be read again, at its client's pace.
bool answer_if_it_fits(Call& call, auto reply) {
    const Quota& unsent = call.gateway().shared.unsent_bytes;
    const std::size_t bytes = reply.ByteSizeLong();
    if (bytes > admission::free_message_bytes && call.output().has_too_much_unread()) return false;
    if (bytes > call.output().piece_bytes() && unsent.used() + bytes > unsent.capacity()) return false;
    call.answer(reply);
    return true;
}

// A node sorts faster than the API, up to its own limit.
wire::RangePaging whole_range_paging(const GetOptions& options) {
    const bool may_be_long = !options.range_end.empty() && !options.count_only && options.limit != 1;
    return {.bytes_max = may_be_long && machine::is_in_key_order(options) ? whole_range_bytes_max : 0};
}

void answer_range(Call& call, const std::string& key, const GetOptions& options, Result<GetResult>& result) {
    if (!result && result.error().code != Code::too_large) return call.fail(result.error());
    if (!result || !answer_if_it_fits(call, reply_of(*result))) range_in_pages(call, key, options);
}

bool is_current(const auto& result, Revision revision_min) {
    if (result) return result->header.revision >= revision_min;
    const Category category = category_of(result.error().code);
    return category != Category::unavailable && category != Category::outcome_unknown &&
           result.error().code != Code::future_revision;
}

// Reads from the node that the client library chooses, which is a remote one while the local node has no
// leader, and falls back to the local node. If the answer is older than a revision that this server has sent,
// `linearizable` is called instead of `use`, so reads at one endpoint never go backwards.
void read_with_fallback(Call& call, const auto& send, const auto& use, const auto& linearizable) {
    const Revision revision_min = call.gateway().shared.highest_revision_sent();
    auto use_first = [=, &call](auto& result) {
        if (is_current(result, revision_min)) return use(result);
        client::ReadTarget target{};
        if (call.gateway().cluster.own_status() != nullptr) target.url = call.caller().endpoints().front();
        send(target, call.on_result([=](auto& second) {
            if (is_current(second, revision_min)) return use(second);
            linearizable();
        }));
    };
    client::ReadTarget first{};
    if (!call.gateway().options.is_in_process) first.timeout = first_read_timeout;
    send(first, call.on_result(std::move(use_first)));
}

void read_linearizable(Call& call, const std::string& key, GetOptions options) {
    options.serializable = false;
    client::read_page(call.client(), key, options, whole_range_paging(options),
                      call.on_result([&call, key, options](Result<GetResult>& result) {
                          answer_range(call, key, options, result);
                      }));
}

void read_serializable(Call& call, const std::string& key, const GetOptions& options) {
    read_with_fallback(
        call,
        [&call, key, options](const client::ReadTarget& target, Client::OnGet done) {
            client::read_page(call.client(), key, options, whole_range_paging(options), std::move(done),
                              target);
        },
        [&call, key, options](Result<GetResult>& result) { answer_range(call, key, options, result); },
        [&call, key, options] { read_linearizable(call, key, options); });
}

void answer_txn(Call& call, const std::shared_ptr<const Txn>& txn, bool writes_nothing,
                Result<TxnResult>& result) {
    if (result && !writes_nothing) return call.answer(reply_of(*result));
    if (result && answer_if_it_fits(call, reply_of(*result))) return;
    if (result || result.error().code == Code::too_large) return txn_in_pages(call, txn);
    // After validate(), the node can find only one thing invalid: more operations than its max-txn-ops.
    call.finish(result.error().code == Code::invalid_argument ? errors::too_many_operations
                                                              : status_of(result.error()));
}

void run_txn(Call& call, const std::shared_ptr<const Txn>& txn, bool writes_nothing) {
    call.client().txn_async(*txn, call.on_result([&call, txn, writes_nothing](Result<TxnResult>& result) {
        answer_txn(call, txn, writes_nothing, result);
    }));
}

void run_serializable(Call& call, const std::shared_ptr<const Txn>& txn) {
    const auto send = [&call, txn](const client::ReadTarget& target, Client::OnTxn done) {
        client::read_serializable(call.client(), *txn, target, std::move(done));
    };
    read_with_fallback(
        call, send, [&call, txn](Result<TxnResult>& result) { answer_txn(call, txn, true, result); },
        [&call, txn] { run_txn(call, txn, true); });
}

}  // namespace

void range(Call& call, pb::Range& request) {
    if (const auto error = validate(request)) return call.finish(*error);
    const GetOptions options = options_of(request);
    if (options.serializable) return read_serializable(call, request.key(), options);
    read_linearizable(call, request.key(), options);
}

void put(Call& call, pb::Put& request) {
    if (const auto error = validate(request)) return call.finish(*error);
    if (!call.gateway().has_quota_for(request.key().size() + request.value().size()))
        return call.finish(errors::no_space);
    call.client().put_async(request.key(), request.value(), options_of(request), call.answer_with(as_reply));
}

void delete_range(Call& call, pb::Delete& request) {
    if (const auto error = validate(request)) return call.finish(*error);
    const RemoveOptions options = options_of(request);
    auto answer = [&call, key = request.key(), options](Result<RemoveResult>& result) {
        if (result) return call.answer(reply_of(*result));
        if (options.prev_kv && result.error().code == Code::too_large)
            return delete_in_pages(call, key, options);
        call.fail(result.error());
    };
    call.client().remove_async(request.key(), options, call.on_result(std::move(answer)));
}

void txn(Call& call, pb::Txn& request) {
    if (const auto error = validate(request)) return call.finish(*error);
    if (const std::size_t bytes = bytes_put_by(request); bytes > 0 && !call.gateway().has_quota_for(bytes))
        return call.finish(errors::no_space);
    const auto all_operations = [&](const auto& holds) {
        return std::ranges::all_of(request.success(), holds) && std::ranges::all_of(request.failure(), holds);
    };
    const bool writes_nothing = all_operations(&pb::Operation::has_request_range);
    const bool is_serializable =
        request.success_size() + request.failure_size() > 0 &&
        all_operations([](const pb::Operation& each) { return each.request_range().serializable(); });
    const auto native = std::make_shared<const Txn>(txn_of(request));
    call.ticket().note_decoded(memory_of_parts(*native));
    if (is_serializable) return run_serializable(call, native);
    run_txn(call, native, writes_nothing);
}

void compact(Call& call, pb::AtRevision& request) {
    if (request.revision() <= 0) return call.finish(errors::compacted);
    // Near the quota a node compacts by itself, which must not fail etcd's procedure for NOSPACE.
    const machine::Compact command{.revision = revision_of(request.revision()),
                                   .accepts_automatic = follows_etcd(call.gateway().options.form)};
    client::compact_async(call.client(), command, call.answer_with(as_done));
}

}  // namespace kvbus::etcd
