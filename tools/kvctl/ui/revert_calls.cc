// The calls of the revert dialog: listing the changes, and writing them.
#include <algorithm>
#include <span>

#include "base/clock.h"
#include "kvctl/ui/call.h"
#include "kvctl/undo/apply.h"
#include "kvctl/undo/outcome.h"
#include "kvctl/undo/revert.h"
#include "kvctl/undo/times.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t listed_changes_max = 100;

Result<RevertPlan> plan_of(const UiCall& call) {
    const Result<std::vector<KeyRange>> parts = parts_of(call);
    if (!parts) return parts.error();
    if (parts->size() > 1)
        return Error{Code::permission_denied,
                     "you may read only parts of this folder; revert them one by one"};
    const std::optional<std::vector<Revision>> actions = parse_action_ids(call.bytes("actions"));
    if (!call.revision() && !actions) return Error{Code::invalid_argument, "revision: is missing"};
    HistorySource source(call.globals, call.client);
    Result<RevertPlan> plan = plan_revert(source, *past_of_cluster(source),
                                          {.range = parts->front(),
                                           .target = call.revision(),
                                           .last_undone = call.revision("lastUndone"),
                                           .deleted_object = call.bytes("deletedObject"),
                                           .changed_namespace = call.bytes("changedNamespace"),
                                           .actions = actions.value_or(std::vector<Revision>{}),
                                           .included = {.live = call.number("includeLive") != 0,
                                                        .expired = call.number("withoutLeases") != 0,
                                                        .retired_keys = call.number("trustKeys") != 0},
                                           .base = call.revision("base")});
    if (plan || plan.error().code != Code::compacted) return plan;
    return Error{Code::compacted,
                 plan.error().message + ". 'kvctl revert --from FILE' takes the old values from a backup"};
}

JsonObject listing_of(const RevertPlan& plan, std::span<const Change> changes,
                      std::span<const Change> more = {}) {
    std::vector<const Change*> listed;
    for (const std::span<const Change> part : {changes, more})
        for (const Change& change : part.first(std::min(part.size(), listed_changes_max - listed.size())))
            listed.push_back(&change);
    const auto event_json = [&](const Change* change) {
        const char* kind = "deleted";
        if (change->target) kind = change->current ? "changed" : "created";
        const auto reason = plan.reasons.find(key_of(*change));
        return JsonObject()
            .add_bytes("key", key_of(*change), false)
            .add("kind", std::string(kind))
            .add("reason", reason != plan.reasons.end() ? reason->second : "")
            .text();
    };
    return JsonObject()
        .add("count", changes.size() + more.size())
        .add_raw("events", json_array(listed, event_json));
}

// Returns the argument that includes such keys, if the page offers that.
std::string inclusion_of(Omission reason) {
    if (reason == Omission::live || reason == Omission::released) return "includeLive";
    if (reason == Omission::retired_key) return "trustKeys";
    return reason == Omission::expired ? "withoutLeases" : "";
}

}  // namespace

UiReply ui_plan(const UiCall& call) {
    const Result<RevertPlan> plan = plan_of(call);
    if (!plan) return plan.error();
    const std::optional<Moment> time = TimeLookup(call.globals, call.client).time_of(plan->target);
    const auto omitted_json = [&](const auto& group) {
        const auto& [reason, changes] = group;
        return listing_of(*plan, changes)
            .add("isRoutine", is_routine(reason) ? 1 : 0)
            .add("text", omission_text(reason, changes.size()))
            .add("inclusion", inclusion_of(reason))
            .text();
    };
    const auto nearby_json = [](const NearbyAction& action) {
        return JsonObject()
            .add("id", action.id.value)
            .add("text", action.text)
            .add("isRelated", action.is_related() ? 1 : 0)
            .text();
    };
    return listing_of(*plan, plan->changes, plan->objects)
        .add("kinds", counts_by_kind(*plan))
        .add_raw("actions", json_array(plan->actions, [](Revision id) { return std::to_string(id.value); }))
        .add_raw("nearby", json_array(plan->nearby, nearby_json))
        .add("objects", plan->objects.size())
        .add("base", plan->base.value)
        .add("target", plan->target.value)
        .add("time", time ? moment_text(*time, time_of_day()) : "")
        .add("needsParts", fits_one_transaction(*plan) ? 0 : 1)
        .add_raw("omitted", json_array(plan->omitted, omitted_json))
        .add_raw("warnings", json_array(plan_warnings(*plan), json_string));
}

// The plan is made again at the revision at which the page has shown it.
UiReply ui_revert(const UiCall& call) {
    if (!call.revision("base")) return Error{Code::invalid_argument, "base: is missing"};
    const Result<RevertPlan> plan = plan_of(call);
    if (!plan) return plan.error();
    if (plan->size() != call.number("count"))
        return Error{Code::compare_failed,
                     "a key was written, or a lease has ended, since the changes were listed"};
    if (!fits_one_transaction(*plan) && call.number("inParts") == 0)
        return Error{Code::too_large, "these changes are too much for one transaction"};
    std::size_t done = 0;
    const Result<Revision> revision = apply_revert(call.client, *plan, [&](std::size_t written) {
        done = written;
        return true;
    });
    if (revision)
        return JsonObject()
            .add("revision", revision->value)
            .add("left", plan->root.empty() ? "" : what_is_left(*plan));
    return Error{
        revision.error().code,
        revision.error().message +
            (done > 0 ? "; " + std::to_string(done) + " keys are reverted. Undo again to go on" : "")};
}

}  // namespace kvbus::kvctl
