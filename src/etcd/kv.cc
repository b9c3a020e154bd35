// The service KV.
#include <algorithm>
#include <utility>

#include "client/operations.h"
#include "etcd/services.h"
#include "etcd/translation.h"
#include "machine/arrange.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t range_bytes_max = 512 << 20;

constexpr auto as_reply = [](auto& result) { return reply_of(result); };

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

}  // namespace

void range(Call& call, pb::Range& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
    const GetOptions options = options_of(request);
    call.client().get_async(
        request.key(), options,
        call.on_result([&call, key = request.key(), options](Result<GetResult>& result) {
            if (call.has_too_much_unread()) return call.finish(errors::too_many_requests);
            if (result) return call.answer(reply_of(*result));
            if (result.error().code != Code::too_large) return call.fail(result.error());
            call.answer_on_worker(
                [key, options](const Caller& caller) { return range_in_parts(caller.client, key, options); },
                true);
        }));
}

void put(Call& call, pb::Put& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
    call.client().put_async(request.key(), request.value(), options_of(request), call.answer_with(as_reply));
}

void delete_range(Call& call, pb::Delete& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
    call.client().remove_async(request.key(), options_of(request), call.answer_with(as_reply));
}

// How many operations are too many is the node's setting, and all that it can still find invalid.
void txn(Call& call, pb::Txn& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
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
