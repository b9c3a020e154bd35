// The calls of the revert dialog: listing the changes, and writing them.
#include <algorithm>

#include "kvctl/range_pages.h"
#include "kvctl/ui/call.h"
#include "kvctl/undo/revert.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t listed_changes_max = 100;

Result<RevertPlan> plan_of(const UiCall& call) {
    const Result<std::vector<KeyRange>> parts = parts_of(call);
    if (!parts) return parts.error();
    if (parts->size() > 1)
        return Error{Code::permission_denied,
                     "you may read only parts of this folder; revert them one by one"};
    const KeyRange& range = parts->front();
    if (!call.revision()) return Error{Code::invalid_argument, "revision: is missing"};
    client::Pager past = pager_of(range, call.revision(), true);
    Result<RevertPlan> plan = plan_revert(
        call.client, range, [&] { return past.next(call.client); },
        {.restores_without_leases = call.number("withoutLeases") != 0, .base = call.revision("base")});
    if (plan || plan.error().code != Code::compacted) return plan;
    return Error{Code::compacted,
                 plan.error().message + ". 'kvctl revert --from FILE' takes the old values from a backup"};
}

}  // namespace

UiReply ui_plan(const UiCall& call) {
    const Result<RevertPlan> plan = plan_of(call);
    if (!plan) return plan.error();
    const auto change_json = [](const Change& change) {
        const char* kind = !change.after ? "deleted" : change.before ? "changed" : "created";
        return JsonObject()
            .add_bytes("key", (change.before ? change.before : change.after)->key, false)
            .add("kind", std::string(kind))
            .text();
    };
    return JsonObject()
        .add("base", plan->base.value)
        .add("count", plan->changes.size())
        .add("skipped", plan->skipped.size())
        .add("droppedTtls", std::ranges::count_if(plan->changes, drops_ttl))
        .add("needsParts", count_for_one_transaction(plan->changes) < plan->changes.size() ? 1 : 0)
        .add_raw(
            "events",
            json_array(std::span(plan->changes).first(std::min(plan->changes.size(), listed_changes_max)),
                       change_json));
}

// The plan is made again at the revision at which the page has shown it.
UiReply ui_revert(const UiCall& call) {
    if (!call.revision("base")) return Error{Code::invalid_argument, "base: is missing"};
    const Result<RevertPlan> plan = plan_of(call);
    if (!plan) return plan.error();
    if (plan->changes.size() != call.number("count"))
        return Error{Code::compare_failed,
                     "a key was written, or a lease has ended, since the changes were listed"};
    if (count_for_one_transaction(plan->changes) < plan->changes.size() && call.number("inParts") == 0)
        return Error{Code::too_large, "these changes are too much for one transaction"};
    std::size_t done = 0;
    const Result<Revision> revision =
        apply_revert(call.client, *plan, [&](std::size_t written) { return done = written, true; });
    if (revision) return JsonObject().add("revision", revision->value);
    return Error{
        revision.error().code,
        revision.error().message + (done > 0 ? "; " + std::to_string(done) + " keys are reverted" : "")};
}

}  // namespace kvbus::kvctl
