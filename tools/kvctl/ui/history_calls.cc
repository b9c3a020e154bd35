// The calls about the MVCC history: times, changes, and revert.
#include <algorithm>
#include <map>

#include "base/clock.h"
#include "kvctl/browse/scope.h"
#include "kvctl/change_history.h"
#include "kvctl/range_pages.h"
#include "kvctl/ui/call.h"
#include "kvctl/undo/revert.h"
#include "kvctl/undo/times.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t listed_revisions_max = 30, listed_events_max = 20, listed_changes_max = 100;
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

// Of a folder, the parts that the user may read. If there are none, the whole, so that the node says why.
Result<std::vector<KeyRange>> parts_of(const UiCall& call) {
    if (call.number("prefix") == 0) return std::vector{range_of(call)};
    const Result<Scope> scope = scope_of(call.globals, call.client);
    if (!scope) return scope.error();
    std::vector<KeyRange> parts = scope->within(call.bytes("key"));
    if (parts.empty()) parts.push_back(range_of(call));
    return parts;
}

using NewestFirst = std::map<Revision, ChangesOfRevision, std::greater<>>;

Result<NewestFirst> last_changes(Client& client, const std::vector<KeyRange>& parts, Revision first,
                                 Revision last, std::size_t count_max) {
    NewestFirst changes;
    const auto take = [&](std::vector<WatchEvent>& events) {
        for (WatchEvent& event : events) {
            const Revision revision = event.kv.mod_revision;
            ChangesOfRevision& each =
                changes.try_emplace(revision, ChangesOfRevision{revision}).first->second;
            if (++each.count <= listed_events_max) each.first.push_back(std::move(event));
            if (changes.size() > count_max) changes.erase(std::prev(changes.end()));
        }
        return true;
    };
    for (const KeyRange& part : parts)
        if (const Result<void> read =
                read_history(client, {part, first, last, std::chrono::seconds{15}, true}, take);
            !read)
            return read.error();
    return changes;
}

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

UiReply ui_time(const UiCall& call) {
    const Result<RevisionTimes> times = ask_for_times(call.globals, call.client);
    return JsonObject().add("time", times ? times->time_of(call.revision()).value_or(Moment{}) : Moment{});
}

// A watch only goes forward, so this reads windows backwards from `last`, down to `since`.
UiReply ui_history(const UiCall& call) {
    const Result<std::vector<KeyRange>> parts = parts_of(call);
    const Result<Revision> oldest = parts ? oldest_revision(call.client, parts->front().key) : parts.error();
    if (!oldest) return oldest.error();
    const Instant deadline = monotonic_now() + history_time_max;
    std::vector<ChangesOfRevision> changes;
    const Revision since = std::max(*oldest, call.revision("since"));
    Revision last = call.revision("last");
    for (std::uint64_t window = 1000;
         last > since && changes.size() < listed_revisions_max && monotonic_now() < deadline;
         window = std::min(4 * window, window_revisions_max)) {
        const Revision first{last.value - std::min(window, last.value - since.value) + 1};
        auto found = last_changes(call.client, *parts, first, last, listed_revisions_max - changes.size());
        if (!found && found.error().code == Code::compacted) break;
        if (!found) return found.error();
        for (auto& [revision, each] : *found)
            changes.push_back(std::move(each));
        last.value = (changes.size() < listed_revisions_max ? first : changes.back().revision).value - 1;
    }
    const Result<RevisionTimes> times = ask_for_times(call.globals, call.client);
    const auto event_json = [](const WatchEvent& event) {
        const char* kind = !event.is_put ? "deleted" : event.kv.version == 1 ? "created" : "changed";
        return JsonObject().add_bytes("key", event.kv.key, false).add("kind", std::string(kind)).text();
    };
    const auto revision_json = [&](const ChangesOfRevision& each) {
        return JsonObject()
            .add("revision", each.revision.value)
            .add("time", times ? times->time_of(each.revision).value_or(Moment{}) : Moment{})
            .add("count", each.count)
            .add_raw("events", json_array(each.first, event_json))
            .text();
    };
    return JsonObject()
        .add_raw("revisions", json_array(changes, revision_json))
        .add("next", last > since ? last.value : 0)
        .add("oldest", oldest->value);
}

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
