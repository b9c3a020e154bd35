// The calls that browse and change keys.
#include <algorithm>
#include <cctype>

#include "base/clock.h"
#include "kvctl/browse/folders.h"
#include "kvctl/change_history.h"
#include "kvctl/history/old_state.h"
#include "kvctl/ui/call.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t ui_page_entries = 200;
constexpr Duration search_time_max = std::chrono::milliseconds{400};  // of one call; the page goes on

std::string record_json(const KeyValue& kv) {
    return JsonObject()
        .put_bytes("value", kv.value, false)
        .add("created", kv.create_revision.value)
        .add("modified", kv.mod_revision.value)
        .add("version", kv.version)
        .add("lease", kv.lease ? lease_text(kv.lease) : "")
        .add("ttl", kv.ttl)
        .text();
}

// Answers with the present record, and with `conflict` if the key is not the one that the page has shown.
UiReply compare_and_write(const UiCall& call, TxnOperation write) {
    const std::string key = call.bytes("key");
    const Result<TxnResult> result =
        call.client.txn({{mod_revision_of(key, Relation::equal, call.revision("modified"))},
                         {std::move(write)},
                         {{TxnGet{key}}}});
    if (!result) return result.error();
    JsonObject reply;
    reply.add("revision", result->revision.value);
    if (result->succeeded) return reply;
    const std::vector<KeyValue>& present = std::get<GetResult>(result->results.front().body).kvs;
    return reply.add_raw("conflict", "true")
        .add_raw("record", present.empty() ? "null" : record_json(present.front()));
}

// Returns 0 if the key does not expire, is of a past revision, or has a lease that the user may not see.
std::chrono::milliseconds time_left(const UiCall& call, const std::vector<KeyValue>& found) {
    if (found.empty() || call.revision()) return {};
    if (!found.front().lease) return found.front().ttl;
    const Result<LeaseStatus> lease = call.client.lease_status(found.front().lease);
    return lease ? lease->left : std::chrono::milliseconds{};
}

}  // namespace

bool contains_ignoring_case(std::string_view key, std::string_view text) {
    const auto is_same = [](unsigned char one, unsigned char other) {
        return std::tolower(one) == std::tolower(other);
    };
    return std::search(key.begin(), key.end(), text.begin(), text.end(), is_same) != key.end();
}

UiReply ui_state(const UiCall& call) {
    const Result<AuthResult> auth = auth_of(call.globals, call.client);
    if (!auth) return auth.error();
    const std::vector<KeyRange> readable = Scope(*auth).within("");
    if (readable.empty()) return Error{Code::permission_denied, "user " + auth->caller + " may read no key"};
    const Result<Revision> oldest = compacted_revision(call.client, readable.front().key);
    const Result<GetResult> now =
        oldest ? call.client.get(readable.front().key, {.count_only = true}) : oldest.error();
    if (!now) return now.error();
    return JsonObject()
        .add("cluster", cluster_name(call.globals, now->header.cluster))
        .add("user", auth->caller)
        .add("readOnly", call.is_read_only ? 1 : 0)
        .add("oldest", std::max<std::uint64_t>(oldest->value, 1))
        .add("revision", now->header.revision.value);
}

UiReply ui_list(const UiCall& call) {
    const Result<Scope> scope = scope_of(call.globals, call.client);
    if (!scope) return scope.error();
    HistorySource source(call.globals, call.client);
    const Result<FolderPage> page = list_folder(
        source, *scope, {call.bytes("prefix"), '/', call.bytes("from"), ui_page_entries, call.revision()});
    if (!page) return page.error();
    const auto entry_json = [](const FolderEntry& entry) {
        return JsonObject()
            .add_bytes("name", entry.name, false)
            .add("keys", entry.is_folder ? entry.keys : 0)
            .add("leased", entry.lease ? 1 : 0)
            .add("hasTtl", entry.ttl.count() > 0 ? 1 : 0)
            .text();
    };
    return JsonObject()
        .add_raw("entries", json_array(page->entries, entry_json))
        .add_bytes("next", page->next, false);
}

// Returns the sizes of one page's entries. This is a separate call, because a node must visit each key.
UiReply ui_sizes(const UiCall& call) {
    const std::string prefix = call.bytes("prefix"), end = call.bytes("end");
    std::map<std::string, std::uint64_t> sizes;
    for (UsageOptions options{'/', call.bytes("from")};;) {
        Result<UsagePart> part = call.client.usage(prefix, options);
        if (!part && part.error().code == Code::permission_denied)
            break;  // the user may read only parts of it
        if (!part) return part.error();
        for (const PrefixUsage& usage : part->prefixes)
            if (usage.keys > 0 && (end.empty() || usage.prefix < end)) sizes[usage.prefix] += usage.bytes;
        if (part->next.empty() || (!end.empty() && part->next >= end)) break;
        options.from = std::move(part->next);
    }
    const auto size_json = [](const auto& size) {
        return JsonObject().add_bytes("name", size.first, false).add("bytes", size.second).text();
    };
    return JsonObject().add_raw("sizes", json_array(sizes, size_json));
}

UiReply ui_search(const UiCall& call) {
    const Result<Scope> scope = scope_of(call.globals, call.client);
    if (!scope) return scope.error();
    const std::string text = call.bytes("text"), from = call.bytes("from");
    const Instant deadline = monotonic_now() + search_time_max;
    std::vector<std::string> found;
    std::string next;
    const auto visit_page = [&](std::vector<KeyValue>& page) {
        for (const KeyValue& kv : page) {
            const bool is_late = &kv == &page.back() && kv.key != from && monotonic_now() >= deadline;
            if (is_late || found.size() == ui_page_entries) {
                next = kv.key;
                return false;
            }
            if (contains_ignoring_case(kv.key, text)) found.push_back(kv.key);
        }
        return true;
    };
    for (const KeyRange& part : scope->within("", from)) {
        const Result<Header> scanned = call.client.scan(
            part.key, {.range_end = part.range_end, .keys_only = true, .revision = call.revision()},
            visit_page);
        if (!scanned) return scanned.error();
        if (!next.empty()) break;
    }
    return JsonObject().add_raw("keys", json_array(found, json_bytes)).add_bytes("next", next, false);
}

// With `known`, the mod revision of the record that the page has, an unchanged value is not sent again.
UiReply ui_get(const UiCall& call) {
    const std::string key = call.bytes("key");
    HistorySource source(call.globals, call.client);
    if (call.revision("known")) {
        const Result<GetResult> head =
            get_at(source, key, {.keys_only = true, .revision = call.revision(), .with_ttl = true});
        if (!head) return head.error();
        if (!head->kvs.empty() && head->kvs.front().mod_revision == call.revision("known"))
            return JsonObject().add_raw("unchanged", "true").add("left", time_left(call, head->kvs));
    }
    const Result<GetResult> read = get_at(source, key, {.revision = call.revision(), .with_ttl = true});
    if (!read) return read.error();
    return JsonObject()
        .add_raw("record", read->kvs.empty() ? "null" : record_json(read->kvs.front()))
        .add("left", time_left(call, read->kvs));
}

UiReply ui_save(const UiCall& call) {
    return compare_and_write(
        call,
        {TxnPut{call.bytes("key"), call.bytes("value"), {.ignore_lease = call.number("modified") != 0}}});
}

UiReply ui_delete(const UiCall& call) {
    return compare_and_write(call, {TxnRemove{call.bytes("key")}});
}

}  // namespace kvbus::kvctl
