#include "kvctl/undo/revert.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "kvctl/change_history.h"
#include "kvctl/kubernetes/checks.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/requested_objects.h"
#include "kvctl/parse_text.h"
#include "kvctl/range_pages.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

using kubernetes::Candidate;

// What some revisions have done to one key.
struct UndoneKey {
    std::optional<KeyValue> wanted, mistake;
};

// The prefix of an API server is rarely changed. Otherwise it is taken to be the key's first folder.
std::string root_of(const std::string& key) {
    const std::size_t usual = key.find(kubernetes::usual_root);
    return key.substr(0, usual != key.npos ? usual + kubernetes::usual_root.size() : key.find('/', 1) + 1);
}

// Each add_ function extends the plan's changes and omissions, or the candidates.
struct Planner {
    HistorySource& source;
    Past& past;
    const RevertRequest& request;
    RevertPlan plan;
    std::vector<Candidate> objects{};
    TimeLookup times{source.globals(), source.client()};

    void add(Candidate candidate) {
        Change& change = candidate.change;
        const bool is_object = kubernetes::is_object(change);
        if (source.is_unrecorded(key_of(change))) {
            const auto path = kubernetes::path_of(root_of(key_of(change)), key_of(change));
            const bool is_expected =
                path && kubernetes::is_bookkeeping(path->resource) && !request.included.live;
            plan.guard.reset();
            return plan.omit(is_expected ? Omission::bookkeeping : Omission::unrecorded, std::move(change));
        }
        if (is_object) return objects.push_back(std::move(candidate));
        if (candidate.mistake && !is_same_state(change.current, *candidate.mistake))
            return plan.omit(Omission::conflict, std::move(change));
        plan.changes.push_back(std::move(change));
    }

    Result<void> add_range(std::uint64_t keys_in_range) {
        plan.guard = {request.range, keys_in_range};
        client::Pager present = pager_of(request.range, plan.base, true);
        std::uint64_t compared = 0;
        RevisionDiff diff(
            [&] {
                auto page = present.next(source.client());
                if (page) request.progress(compared += page->size(), keys_in_range);
                return page;
            },
            past.pages(request.range, plan.target), RevisionDiff::By::value_and_expiry);
        for (;;) {
            Result<std::optional<Change>> change = diff.next();
            if (!change) return change.error();
            if (!*change) return {};
            add({std::move(**change)});
        }
    }

    // The records in memory also tell their TTLs, which the events of a watch do not.
    Result<void> add_undone_keys(std::map<std::string, UndoneKey> undone) {
        std::vector<std::string> keys;
        keys.reserve(undone.size());
        for (const auto& [key, records] : undone)
            keys.push_back(key);
        Result<Records> wanted = records_at(source.client(), keys, plan.target);
        Result<Records> mistakes =
            wanted ? records_at(source.client(), keys, request.last_undone) : wanted.error();
        if (!mistakes && mistakes.error().code != Code::compacted) return mistakes.error();
        Result<Records> present = records_at(source.client(), keys, plan.base);
        if (!present) return present.error();
        for (std::size_t index = 0; index < keys.size(); ++index) {
            UndoneKey key = mistakes ? UndoneKey{std::move((*wanted)[index]), std::move((*mistakes)[index])}
                                     : std::move(undone[keys[index]]);
            if (is_same_state(key.wanted, key.mistake) || is_same_state(key.wanted, (*present)[index]))
                continue;
            add({{std::move((*present)[index]), std::move(key.wanted)},
                 std::make_optional(std::move(key.mistake))});
        }
        return {};
    }

    Result<void> add_undone_revisions() {
        if (request.last_undone > plan.base)
            return Error{Code::future_revision, "revision " + std::to_string(request.last_undone.value) +
                                                    " does not exist yet; the latest is " +
                                                    std::to_string(plan.base.value)};
        std::map<std::string, UndoneKey> keys;
        const HistoryRange undone{.keys = request.range,
                                  .first = Revision{plan.target.value + 1},
                                  .last = request.last_undone,
                                  .patience = history_timeout,
                                  .with_previous = true};
        Result<void> done = read_history(source, undone, [&](std::vector<WatchEvent>& events) {
            for (WatchEvent& event : events) {
                UndoneKey& key =
                    keys.try_emplace(event.kv.key, UndoneKey{std::move(event.previous), {}}).first->second;
                key.mistake = event.is_put ? std::optional(std::move(event.kv)) : std::nullopt;
            }
            return true;
        });
        for (const std::size_t total = keys.size(); done && !keys.empty();) {
            std::map<std::string, UndoneKey> round;
            while (round.size() < keys_per_round && !keys.empty())
                round.insert(keys.extract(keys.begin()));
            done = add_undone_keys(std::move(round));
            request.progress(total - keys.size(), total);
        }
        return done;
    }

    Result<void> add_requested_objects() {
        plan.root = request.range.key;
        Result<kubernetes::Selection> selection =
            kubernetes::select_requested_objects(source, past, times, request, plan);
        if (!selection) return selection.error();
        plan.target = selection->target;
        for (Candidate& candidate : selection->candidates) {
            // The candidates' records are from the history itself, so they hold even if other changes are
            // unrecorded.
            if (request.changed_namespace.empty())
                objects.push_back(std::move(candidate));
            else if (!is_same_state(candidate.change.current, candidate.change.target))
                add(std::move(candidate));
        }
        std::ranges::sort(plan.changes, {}, key_of);
        return {};
    }

    Result<void> add_all(std::uint64_t keys_in_range) {
        if (request.selects_objects()) return add_requested_objects();
        return request.last_undone ? add_undone_revisions() : add_range(keys_in_range);
    }

    // Kubernetes keeps writing in the range, which must not prevent the revert.
    Result<void> plan_objects() {
        if (objects.empty()) return {};
        plan.guard.reset();
        if (plan.root.empty()) plan.root = root_of(key_of(objects.front().change));
        kubernetes::add_objects(plan, std::move(objects),
                                {.root = plan.root,
                                 .names_one_key = request.range.range_end.empty(),
                                 .included = request.included});
        return kubernetes::check_objects(source.client(), times, request.included, plan);
    }

    void warn_of_terminating_objects() {
        std::set<std::string> keys;
        for (const std::vector<Change>* written : {&plan.changes, &plan.objects})
            for (const Change& change : *written)
                if (change.target && !change.current && kubernetes::is_terminating(change.target->value))
                    keys.insert(key_of(change));
        if (keys.empty()) return;
        const Result<Revision> intact = kubernetes::last_revision_without_termination(
            {source.client(), past, plan.root, plan.base}, keys, plan.target);
        plan.caveats.push_back("the deletion of " + go_quoted(*keys.begin()) +
                               " had begun at that revision, so Kubernetes will delete it again" +
                               (intact ? "; go back to revision " + std::to_string(intact->value) : ""));
    }
};

}  // namespace

std::optional<std::vector<Revision>> parse_action_ids(std::string_view text) {
    std::vector<Revision> ids;
    for (const auto part : std::views::split(text, ',')) {
        const std::optional<Revision> id = parse_revision(std::string_view(part.begin(), part.end()));
        if (!id || !*id) return std::nullopt;
        ids.push_back(*id);
    }
    return ids.empty() ? std::nullopt : std::optional(ids);
}

Result<RevertPlan> plan_revert(HistorySource& source, Past& past, const RevertRequest& request) {
    const Result<RangeSize> size = size_of(source.client(), request.range, request.base);
    if (!size) return size.error();
    const Revision target =
        !request.target && past.backup() != nullptr ? past.backup()->newest : request.target;
    Planner planner{source, past, request, {size->revision, target}};
    if (const Result<void> added = planner.add_all(size->keys); !added) return added.error();
    if (const Result<void> planned = planner.plan_objects(); !planned) return planned.error();
    planner.warn_of_terminating_objects();
    std::vector<LeaseId> leases;
    for (const Change& change : planner.plan.changes)
        if (change.target) leases.push_back(change.target->lease);
    const Result<LeaseTimes> live = granted_times(source.client(), std::move(leases));
    if (!live) return live.error();
    spare_ephemeral_keys(planner.plan, *live, request.included);
    if (const auto warning = source.unrecorded_warning(request.range); warning && planner.plan.root.empty())
        planner.plan.warnings.push_back(*warning);
    return std::move(planner.plan);
}

}  // namespace kvbus::kvctl
