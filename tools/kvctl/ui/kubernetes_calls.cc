// The calls of the view of a Kubernetes cluster's changes.
#include "base/clock.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/user_changes.h"
#include "kvctl/ui/call.h"
#include "kvctl/undo/times.h"

namespace kvbus::kvctl {

UiReply ui_changes(const UiCall& call) {
    constexpr std::size_t changes_per_call = 50;
    HistorySource source(call.globals, call.client);
    auto page = kubernetes::read_user_changes(
        source, {std::string(kubernetes::usual_root), call.bytes("namespace"), call.revision("last"),
                 call.revision("since"), changes_per_call});
    if (!page) return page.error();
    if (page->changes.size() > changes_per_call) {
        const Revision last_listed = page->changes[changes_per_call - 1].revision;
        std::erase_if(page->changes,
                      [&](const kubernetes::UserChange& each) { return each.revision < last_listed; });
        *page = {std::move(page->changes), Revision{last_listed.value - 1}};
    }
    TimeLookup times(call.globals, call.client);
    std::vector<std::string> rows;
    for (auto change = page->changes.rbegin(); change != page->changes.rend(); ++change) {
        rows.insert(rows.begin(), JsonObject()
                                      .add("revision", change->revision.value)
                                      .add("time", times.time_of(change->revision).value_or(Moment{}))
                                      .add("isDeletion", change->is_deletion ? 1 : 0)
                                      .add_bytes("key", change->key, false)
                                      .add("kind", printable(change->kind))
                                      .add("namespace", printable(change->space))
                                      .add("name", printable(change->name))
                                      .add("manager", printable(change->manager))
                                      .text());
    }
    return JsonObject()
        .add_raw("changes", json_array(rows, std::identity{}))
        .add("next", page->next.value)
        .add("gap", page->gap ? page->gap->text() : "");
}

// Tells how far back undo reaches, and whether the store is a Kubernetes cluster's.
UiReply ui_reach(const UiCall& call) {
    const std::string namespaces =
        kubernetes::key_at(kubernetes::usual_root, {kubernetes::namespaces, "", ""});
    const Result<GetResult> count =
        call.client.get(namespaces, {.range_end = prefix_end(namespaces), .count_only = true});
    const std::optional<HistoryReach> reach = HistorySource(call.globals, call.client).reach_on_disk();
    return JsonObject()
        .add("isKubernetes", count && count->count > 0 ? 1 : 0)
        .add("first", reach ? reach->first.value : 0)
        .add("time", reach ? time_of_day() - reach->age : Moment{});
}

}  // namespace kvbus::kvctl
