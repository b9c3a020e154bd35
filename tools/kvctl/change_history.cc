#include "kvctl/change_history.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "client/extensions.h"
#include "kvctl/exit_status.h"
#include "kvctl/range_pages.h"

namespace kvbus::kvctl {
namespace {

client::WatchPlace place_at(const HistoryRange& range, Revision first) {
    return {range.keys.key,
            {.range_end = range.keys.range_end,
             .revision = first,
             .prev_kv = range.with_previous,
             .keys_only = range.keys_only,
             .no_put = range.deletions_only}};
}

// The keys as of a revision, in the order in which they were put.
Result<bool> visit_keys(Client& client, const HistoryRange& range, Revision at, const VisitChanges& visit) {
    std::vector<WatchEvent> changes;
    client::Pager pages = pager_of(range.keys, at);
    while (true) {
        auto page = pages.next(client);
        if (!page.ok()) return page.error();
        if (page->empty()) break;
        for (KeyValue& entry : *page) {
            if (range.last.value == 0 || entry.mod_revision <= range.last)
                changes.push_back({.is_put = true, .kv = std::move(entry)});
        }
    }
    std::ranges::sort(changes, {}, [](const WatchEvent& change) { return change.kv.mod_revision; });
    return changes.empty() || visit(changes);
}

Result<Revision> now(Client& client, const HistoryRange& range) {
    const auto asked = client.get(range.keys.key, {.count_only = true});
    if (!asked.ok()) return asked.error();
    return range.last ? std::min(range.last, asked->header.revision) : asked->header.revision;
}

}  // namespace

Result<void> read_history(Client& client, const HistoryRange& range, const VisitChanges& visit) {
    const auto last = now(client, range);
    if (!last.ok()) return last.error();
    if (range.first > *last) return {};
    Revision first = range.first ? range.first : Revision{1};
    client::WatchPlace place = place_at(range, first);
    const Instant until = monotonic_now() + range.patience;
    while (first <= *last) {
        auto batch = client::poll_watch(client, place, range.patience);
        if (!batch.ok() && batch.error().code == Code::compacted && !range.first) {
            // What is compacted meanwhile is met once more.
            first = Revision{batch.error().first_revision};
            const auto more = visit_keys(client, range, Revision{first.value - 1}, visit);
            if (!more.ok() && more.error().code == Code::compacted && monotonic_now() < until) continue;
            if (!more.ok()) return more.error();
            if (!*more) return {};
            place = place_at(range, first);
            continue;
        }
        if (!batch.ok()) return batch.error();
        std::erase_if(batch->events, [&](const WatchEvent& event) { return event.kv.mod_revision > *last; });
        if (!batch->events.empty() && !visit(batch->events)) return {};
        if (batch->next > *last) break;
    }
    return {};
}

}  // namespace kvbus::kvctl
