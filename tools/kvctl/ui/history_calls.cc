// The calls about the MVCC history: times and changes.
#include <algorithm>
#include <map>

#include "base/clock.h"
#include "kvctl/browse/scope.h"
#include "kvctl/change_history.h"
#include "kvctl/range_pages.h"
#include "kvctl/ui/call.h"
#include "kvctl/undo/times.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t listed_revisions_max = 30, listed_events_max = 20;
constexpr std::uint64_t window_revisions_min = 1000;
constexpr std::uint64_t window_revisions_max = 16'000;  // all events of a window are transferred
constexpr Duration history_time_max = std::chrono::milliseconds{300};  // of one call

struct ChangesOfRevision {
    Revision revision;
    std::uint64_t count = 0;
    std::vector<WatchEvent> first{};
};

KeyRange range_of(const UiCall& call) {
    return *key_range({.key = call.bytes("key"), .prefix = call.number("prefix") != 0});
}

using NewestFirst = std::map<Revision, ChangesOfRevision, std::greater<>>;

Result<NewestFirst> last_changes(const UiCall& call, HistorySource& source,
                                 const std::vector<KeyRange>& parts, Revision first, Revision last,
                                 std::size_t count_max) {
    NewestFirst changes;
    const std::string text = call.bytes("text");
    const auto take = [&](std::vector<WatchEvent>& events) {
        for (WatchEvent& event : events) {
            if (!contains_ignoring_case(event.kv.key, text)) continue;
            const Revision revision = event.kv.mod_revision;
            ChangesOfRevision& each =
                changes.try_emplace(revision, ChangesOfRevision{revision}).first->second;
            if (++each.count <= listed_events_max) each.first.push_back(std::move(event));
            if (changes.size() > count_max) changes.erase(std::prev(changes.end()));
        }
        return true;
    };
    for (const KeyRange& part : parts) {
        const HistoryRange range{.keys = part,
                                 .first = first,
                                 .last = last,
                                 .patience = history_timeout,
                                 .keys_only = true,
                                 .deletions_only = call.number("deletions") != 0};
        if (const Result<void> read = read_history(source, range, take); !read) return read.error();
    }
    return changes;
}

// All changes of the range after `next`, the newest first.
struct RecentChanges {
    Revision next;
    std::vector<ChangesOfRevision> revisions{};
};

// A record names the revision that wrote it, so the changes of a key since its creation need no scan.
Result<RecentChanges> follow_records(const UiCall& call, Revision since) {
    RecentChanges recent{call.revision("last")};
    const Instant deadline = monotonic_now() + history_time_max;
    while (recent.next > since && recent.revisions.size() < listed_revisions_max &&
           monotonic_now() < deadline) {
        const Result<GetResult> read =
            call.client.get(call.bytes("key"), {.keys_only = true, .revision = recent.next});
        if (!read && read.error().code != Code::compacted) return read.error();
        if (!read || read->kvs.empty()) break;
        const KeyValue& kv = read->kvs.front();
        if (kv.mod_revision > since)
            recent.revisions.push_back({kv.mod_revision, 1, {{.is_put = true, .kv = kv}}});
        recent.next.value = kv.mod_revision.value - 1;
    }
    return recent;
}

}  // namespace

Result<std::vector<KeyRange>> parts_of(const UiCall& call) {
    if (call.number("prefix") == 0) return std::vector{range_of(call)};
    const Result<Scope> scope = scope_of(call.globals, call.client);
    if (!scope) return scope.error();
    std::vector<KeyRange> parts = scope->within(call.bytes("key"));
    if (parts.empty()) parts.push_back(range_of(call));
    return parts;
}

UiReply ui_time(const UiCall& call) {
    return JsonObject().add(
        "time", TimeLookup(call.globals, call.client).time_of(call.revision()).value_or(Moment{}));
}

// A watch only goes forward, so this reads windows backwards from `last`, down to `since`. The changes of a
// folder can be narrowed to `deletions`, and to keys that contain `text`.
UiReply ui_history(const UiCall& call) {
    const Result<std::vector<KeyRange>> parts = parts_of(call);
    Result<Revision> oldest = parts ? compacted_revision(call.client, parts->front().key) : parts.error();
    if (!oldest) return oldest.error();
    if (!*oldest) oldest = Revision{1};
    if (call.revision("oldestOnDisk")) oldest = std::min(*oldest, call.revision("oldestOnDisk"));
    HistorySource source(call.globals, call.client);
    const Instant deadline = monotonic_now() + history_time_max;
    const Revision since = std::max(*oldest, call.revision("since"));
    Result<RecentChanges> recent =
        call.number("prefix") == 0 ? follow_records(call, since) : RecentChanges{call.revision("last")};
    if (!recent) return recent.error();
    auto& [last, changes] = *recent;
    for (std::uint64_t window = window_revisions_min;
         last > since && changes.size() < listed_revisions_max && monotonic_now() < deadline;
         window = std::min(4 * window, window_revisions_max)) {
        const Revision first{last.value - std::min(window, last.value - since.value) + 1};
        auto found = last_changes(call, source, *parts, first, last, listed_revisions_max - changes.size());
        if (!found && found.error().code == Code::compacted && last < call.revision("last")) break;
        if (!found) return found.error();
        for (auto& [revision, each] : *found)
            changes.push_back(std::move(each));
        last.value = (changes.size() < listed_revisions_max ? first : changes.back().revision).value - 1;
    }
    TimeLookup lookup(call.globals, call.client);
    std::map<Revision, Moment> times;
    for (auto each = changes.rbegin(); each != changes.rend(); ++each)
        times[each->revision] = lookup.time_of(each->revision).value_or(Moment{});
    const auto event_json = [](const WatchEvent& event) {
        const char* kind = "deleted";
        if (event.is_put) kind = event.kv.version == 1 ? "created" : "changed";
        return JsonObject().add_bytes("key", event.kv.key, false).add("kind", std::string(kind)).text();
    };
    const auto revision_json = [&](const ChangesOfRevision& each) {
        return JsonObject()
            .add("revision", each.revision.value)
            .add("time", times[each.revision])
            .add("count", each.count)
            .add_raw("events", json_array(each.first, event_json))
            .text();
    };
    return JsonObject()
        .add_raw("revisions", json_array(changes, revision_json))
        .add("next", last > since ? last.value : 0)
        .add("oldest", oldest->value);
}

}  // namespace kvbus::kvctl
