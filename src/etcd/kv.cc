// The service KV.
#include <algorithm>
#include <utility>

#include "client/client_impl.h"
#include "client/operations.h"
#include "etcd/services.h"
#include "etcd/translation.h"
#include "machine/arrange.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t range_bytes_max = 512 << 20;
constexpr Duration leader_patience = std::chrono::milliseconds{500};  // of a serializable read

constexpr auto as_reply = [](auto& result) { return reply_of(result); };

// By the branch that puts more.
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

// Order and limit, as a node applies them.
void arrange(GetResult& result, const machine::RangeQuery& query) {
    machine::Arrangement arrangement(query, {});
    for (const KeyValue& kv : result.kvs)
        if (!arrangement.add({kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease}))
            break;
    machine::RangeResult arranged;
    arrangement.finish(arranged);
    std::vector<KeyValue> kvs;
    for (machine::Record& record : arranged.records) {
        if (query.keys_only) record.value = {};
        kvs.push_back(machine::owned(record));
    }
    result.kvs = std::move(kvs);
    result.more = arranged.more;
}

// For a range that is more than one answer of a node holds. All parts are of the revision of the count.
OrStatus<pb::RangeReply> range_in_parts(Client& client, const std::string& key, const GetOptions& asked) {
    Result<GetResult> whole = client.get(key, {.range_end = asked.range_end,
                                               .serializable = asked.serializable,
                                               .count_only = true,
                                               .revision = asked.revision});
    if (!whole) return status_of(whole.error());
    const bool is_by_key = asked.sort_target == SortTarget::key && asked.sort_order != SortOrder::descend;
    GetOptions parts = asked;
    parts.revision = asked.revision ? asked.revision : whole->header.revision;
    parts.serializable = false;
    parts.sort_order = SortOrder::none;
    parts.sort_target = SortTarget::key;
    parts.limit = is_by_key && asked.limit != 0 ? asked.limit + 1 : 0;
    parts.keys_only = asked.keys_only && asked.sort_target != SortTarget::value;
    std::size_t bytes = 0;
    const Result<Header> scanned = client.scan(key, parts, [&](std::vector<KeyValue>& part) {
        for (KeyValue& kv : part) {
            bytes += sizeof kv + kv.key.size() + kv.value.size();
            whole->kvs.push_back(std::move(kv));
        }
        return bytes <= range_bytes_max;
    });
    if (!scanned) return status_of(scanned.error());
    if (bytes > range_bytes_max)
        return Status{GrpcCode::resource_exhausted,
                      "the range has more than 512 MiB; ask for it in parts, with a limit"};
    arrange(*whole, client::query_of(key, asked));
    return reply_of(*whole);
}

void answer_range(Call& call, const std::string& key, const GetOptions& options, Result<GetResult>& result) {
    if (call.has_too_much_unread()) return call.finish(errors::too_many_requests);
    if (result) return call.answer(reply_of(*result));
    if (result.error().code != Code::too_large) return call.fail(result.error());
    call.answer_on_worker(
        [key, options](const Caller& caller) { return range_in_parts(caller.client, key, options); }, true);
}

template <class Use>
void ask_serializable(Call& call, const std::string& key, const GetOptions& options,
                      const client::Route& route, Use use) {
    const Client::OnGet done = call.on_result(std::move(use));
    Client::Impl::of(call.client())
        .submit(wire::RangeRequest{client::query_of(key, options), true}, done, route);
}

void read_as_usual(Call& call, const std::string& key, const GetOptions& options) {
    call.client().get_async(key, options, call.on_result([&call, key, options](Result<GetResult>& result) {
        answer_range(call, key, options, result);
    }));
}

// A serializable read is wanted also while this machine is cut off from the leader. The node beside this
// kvetcd then answers, unless it lacks a revision that a client may have been told here.
void read_serializable(Call& call, const std::string& key, const GetOptions& options) {
    const auto take_own = [&call, key, options,
                           told = call.gateway().cluster.header().revision](Result<GetResult>& result) {
        result && result->header.revision >= told ? answer_range(call, key, options, result)
                                                  : read_as_usual(call, key, options);
    };
    ask_serializable(call, key, options, {.timeout = leader_patience},
                     [&call, key, options, take_own](Result<GetResult>& result) {
                         if (result || category_of(result.error().code) != Category::unavailable)
                             return answer_range(call, key, options, result);
                         const ClusterView& cluster = call.gateway().cluster;
                         if (!cluster.hears_own_node()) return read_as_usual(call, key, options);
                         ask_serializable(call, key, options, {.url = cluster.own_endpoint()}, take_own);
                     });
}

}  // namespace

void range(Call& call, pb::Range& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
    const GetOptions options = options_of(request);
    options.serializable ? read_serializable(call, request.key(), options)
                         : read_as_usual(call, request.key(), options);
}

void put(Call& call, pb::Put& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
    if (!call.gateway().has_quota_for(request.key().size() + request.value().size()))
        return call.finish(errors::no_space);
    call.client().put_async(request.key(), request.value(), options_of(request), call.answer_with(as_reply));
}

void delete_range(Call& call, pb::Delete& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
    call.client().remove_async(request.key(), options_of(request), call.answer_with(as_reply));
}

// How many operations are too many is the node's setting, and all that it can still find invalid.
void txn(Call& call, pb::Txn& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
    if (const std::size_t bytes = bytes_put_by(request); bytes > 0 && !call.gateway().has_quota_for(bytes))
        return call.finish(errors::no_space);
    const bool writes_nothing = std::ranges::all_of(request.success(), &pb::Operation::has_request_range) &&
                                std::ranges::all_of(request.failure(), &pb::Operation::has_request_range);
    call.client().txn_async(
        txn_of(request), call.on_result([&call, writes_nothing](Result<TxnResult>& result) {
            if (writes_nothing && call.has_too_much_unread()) return call.finish(errors::too_many_requests);
            if (result) return call.answer(reply_of(*result));
            call.finish(result.error().code == Code::invalid_argument ? errors::too_many_operations
                                                                      : status_of(result.error()));
        }));
}

void compact(Call& call, pb::AtRevision& request) {
    if (request.revision() <= 0) return call.finish(errors::compacted);
    call.client().compact_async(revision_of(request.revision()), call.answer_with([](const Done& done) {
        return reply_at<pb::Done>(done.revision);
    }));
}

}  // namespace kvbus::etcd
