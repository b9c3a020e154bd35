#include "kvctl/change_history.h"

#include <algorithm>
#include <utility>

#include "client/extensions.h"
#include "kvctl/exit_status.h"
#include "kvctl/history/old_state.h"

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

// The keys as of a revision, in the order in which they were put. A later gap may hide them.
Result<bool> visit_keys(HistorySource& source, const HistoryRange& range, Revision at,
                        const VisitChanges& visit) {
    std::vector<WatchEvent> changes;
    const PageSource pages =
        pages_at(source, range.keys.key, {.range_end = range.keys.range_end, .revision = at});
    while (true) {
        auto page = pages();
        if (!page.ok()) return page.error().code == Code::compacted ? Result<bool>(true) : page.error();
        if (page->empty()) break;
        for (KeyValue& entry : *page) {
            if (range.last.value == 0 || entry.mod_revision <= range.last)
                changes.push_back({.is_put = true, .kv = std::move(entry)});
        }
    }
    std::ranges::sort(changes, {}, [](const WatchEvent& change) { return change.kv.mod_revision; });
    return changes.empty() || visit(changes);
}

// Returns whether to go on.
Result<bool> read_compacted(HistorySource& source, const HistoryRange& range, const wire::WatchRequest& place,
                            Revision compacted, Revision last, const VisitChanges& visit) {
    const auto on_gap = [&](const HistoryGap& gap) -> Result<bool> {
        if (range.first) return gap.error();
        if (gap.first.value > 2 || !gap.silent_members.empty()) range.on_gap(gap);
        return visit_keys(source, range, gap.last == last ? compacted : gap.last, visit);
    };
    return source.read_disks({.key = range.keys.key,
                              .range_end = range.keys.range_end,
                              .from = place.from,
                              .offset = place.offset,
                              .last = last,
                              .prev_kv = range.with_previous,
                              .keys_only = range.keys_only,
                              .no_put = range.deletions_only},
                             visit, on_gap);
}

Result<Revision> now(Client& client, const HistoryRange& range) {
    const auto asked = client.get(range.keys.key, {.count_only = true});
    if (!asked.ok()) return asked.error();
    return range.last ? std::min(range.last, asked->header.revision) : asked->header.revision;
}

}  // namespace

Result<Revision> compacted_revision(Client& client, const std::string& readable_key) {
    const Result<GetResult> first = client.get(readable_key, {.count_only = true, .revision = Revision{1}});
    if (first) return Revision{};
    if (first.error().code != Code::compacted) return first.error();
    return Revision{first.error().first_revision};
}

Result<void> read_history(HistorySource& source, const HistoryRange& range, const VisitChanges& visit) {
    Client& client = source.client();
    const auto last = now(client, range);
    if (!last.ok()) return last.error();
    if (range.first > *last) return {};
    Revision first = range.first ? range.first : Revision{1};
    client::WatchPlace place = place_at(range, first);
    while (first <= *last) {
        auto batch = client::poll_watch(client, place, range.patience);
        if (!batch.ok() && batch.error().code == Code::compacted) {
            first = Revision{batch.error().first_revision};
            const Revision compacted{first.value - 1};
            const auto more =
                read_compacted(source, range, place.request(), compacted, std::min(*last, compacted), visit);
            if (!more.ok() && more.error().code == Code::compacted)
                return Error{Code::compacted, batch.error().message + "; " + more.error().message};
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

Result<std::optional<HistoryGap>> read_filtered_history(HistorySource& source,
                                                        const wire::DiskHistoryRequest& request,
                                                        const VisitChanges& visit) {
    std::optional<HistoryGap> latest_gap;
    const auto on_gap = [&](HistoryGap gap) -> Result<bool> {
        const Result<Revision> compacted = compacted_revision(source.client(), request.key);
        if (!compacted) return compacted.error();
        const HistoryRange in_memory{.keys = {request.key, request.range_end},
                                     .first = std::max(gap.first, Revision{compacted->value + 1}),
                                     .last = gap.last,
                                     .patience = history_timeout,
                                     .keys_only = request.keys_only,
                                     .with_previous = request.prev_kv,
                                     .deletions_only = request.no_put};
        if (gap.first <= *compacted) {
            gap.last = std::min(gap.last, *compacted);
            latest_gap = std::move(gap);
        }
        const Result<void> read = read_history(source, in_memory, visit);
        return read ? Result<bool>(true) : read.error();
    };
    const Result<bool> read = source.read_disks(request, visit, on_gap);
    if (!read) return read.error();
    return latest_gap;
}

}  // namespace kvbus::kvctl
