// The calls that export and delete a folder.
#include <algorithm>

#include "kvctl/browse/scope.h"
#include "kvctl/export_lines.h"
#include "kvctl/range_pages.h"
#include "kvctl/ui/call.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t listed_deletions_max = 20;

Result<KeyRange> folder_to_delete(const UiCall& call) {
    if (call.bytes("key").empty())
        return Error{Code::invalid_argument, "the console does not delete all keys"};
    return key_range({.key = call.bytes("key"), .prefix = true});
}

// Reading starts at `after` itself, because a key of the greatest length has no successor that is one byte
// longer.
Result<std::vector<KeyValue>> page_to_export(const UiCall& call) {
    const Result<Scope> scope = scope_of(call.globals, call.client);
    if (!scope) return scope.error();
    const std::string after = call.bytes("after");
    for (const KeyRange& part : scope->within(call.bytes("key"), after)) {
        for (client::Pager pages = pager_of(part, call.revision(), true);;) {
            Result<std::vector<KeyValue>> page = pages.next(call.client);
            if (!page) return page;
            if (page->empty()) break;
            if (page->front().key == after) page->erase(page->begin());
            if (!page->empty()) return page;
        }
    }
    return std::vector<KeyValue>{};
}

}  // namespace

// Answers with the next lines after the key `after`, and with nothing at the end.
UiReply ui_export(const UiCall& call) {
    Result<std::vector<KeyValue>> page = page_to_export(call);
    if (!page) return page.error();
    if (page->empty()) return JsonObject();
    std::uint64_t ended_leases = 0;
    const Result<std::string> lines = export_lines(call.client, *page, true, ended_leases);
    if (!lines) return lines.error();
    return JsonObject()
        .add("lines", *lines)
        .add("count", page->size())
        .add("endedLeases", ended_leases)
        .add("unknownTtls",
             std::ranges::count_if(*page, [](const KeyValue& kv) { return kv.ttl.count() < 0; }))
        .add_bytes("last", page->back().key, false);
}

UiReply ui_plan_deletion(const UiCall& call) {
    const Result<KeyRange> range = folder_to_delete(call);
    if (!range) return range.error();
    const Compare has_no_leases{range->key, range->range_end, CompareTarget::lease, Relation::equal, 0};
    const TxnGet first{range->key,
                       {.range_end = range->range_end, .limit = listed_deletions_max, .keys_only = true}};
    const Result<TxnResult> result = call.client.txn({{has_no_leases}, {{first}}, {{first}}});
    if (!result) return result.error();
    const auto& keys = std::get<GetResult>(result->results.front().body);
    const auto key_json = [](const KeyValue& kv) { return json_bytes(kv.key); };
    return JsonObject()
        .add("base", result->revision.value)
        .add("count", keys.count)
        .add("hasLeases", result->succeeded ? 0 : 1)
        .add_raw("keys", json_array(keys.kvs, key_json));
}

UiReply ui_delete_folder(const UiCall& call) {
    const Result<KeyRange> range = folder_to_delete(call);
    if (!range) return range.error();
    const Compare is_unchanged{range->key, range->range_end, CompareTarget::mod_revision, Relation::less,
                               call.number("base") + 1};
    const Result<TxnResult> result =
        call.client.txn({{is_unchanged}, {{TxnRemove{range->key, {.range_end = range->range_end}}}}, {}});
    if (!result) return result.error();
    if (!result->succeeded)
        return Error{Code::compare_failed,
                     "a key in this folder was written since the keys were listed; nothing was deleted"};
    return JsonObject().add("revision", result->revision.value);
}

}  // namespace kvbus::kvctl
