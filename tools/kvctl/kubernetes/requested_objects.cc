#include "kvctl/kubernetes/requested_objects.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "base/clock.h"
#include "base/text.h"
#include "kvctl/kubernetes/actions/search.h"
#include "kvctl/kubernetes/actions/summary.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/object_lookup.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::kubernetes {
namespace {

class Selector {
  public:
    Selector(HistorySource& source, Past& past, TimeLookup& times, RevertPlan& plan)
        : source_(source),
          states_{source.client(), past, plan.root, plan.base},
          reader_(source, times, plan.root),
          plan_(plan) {}

    Result<Selection> of_actions(const std::vector<Revision>& ids) {
        std::map<Revision, Action> chosen;  // By first revision, since two ids may name one action.
        for (const Revision id : ids) {
            Result<Neighbourhood> found = read_neighbourhood(reader_, id, plan_.base, Resources::all);
            if (!found) return found.error();
            if (!found->action && found->gap) return found->gap->error();
            if (!found->action)
                return Error{Code::key_not_found,
                             "revision " + std::to_string(id.value) +
                                 " is part of no action. 'kvctl changes' lists the actions"};
            if (found->gap)
                plan_.caveats.push_back("a part of the action may be missing, since " + found->gap->text());
            std::ranges::move(found->neighbours, std::back_inserter(neighbours_));
            const Revision first = found->action->first();
            chosen.emplace(first, std::move(*found->action));
        }
        for (auto& [first, action] : chosen)
            own_.push_back(std::move(action));
        return select_actions(states_, reader_, own_);
    }

    Result<Selection> of_deletion(const std::string& key, Revision latest) {
        Result<Selection> selection = select_deletion(states_, key, latest);
        const Code code = selection ? Code::ok : selection.error().code;
        if (key.starts_with(plan_.root) && (code == Code::key_not_found || code == Code::invalid_argument)) {
            const Result<FoundKeys> found =
                find_object(states_, std::string_view(key).substr(plan_.root.size()));
            if (!found) return found.error();
            if (!found->nearest.empty()) return unknown_object(key, found->nearest);
            if (!found->meant.empty() && found->meant != key)
                selection = select_deletion(states_, found->meant, latest);
        }
        if (!selection) return with_reach(selection.error());
        if (!selection->deletion || states_.past.backup() != nullptr) return selection;
        Result<Neighbourhood> found =
            read_neighbourhood(reader_, selection->deletion, plan_.base, Resources::of_users);
        if (!found) return found.error();
        if (found->action) own_.push_back(std::move(*found->action));
        neighbours_ = std::move(found->neighbours);
        return selection;
    }

    Result<Selection> of_changes(const std::string& space) {
        Result<Selection> selection = select_changes(states_, space, plan_.target);
        if (!selection) return with_reach(selection.error());
        if (states_.past.backup() != nullptr) return selection;
        // The actions in this namespace may also have changed objects outside it.
        ActionQuery query{
            .filter = {.space = space}, .since = plan_.target, .last = plan_.base, .now = plan_.base};
        const auto is_outside = [&](const ObjectChange& change) { return change.space != space; };
        while (query.last) {
            Result<ActionPage> page = read_action_page(reader_, query, SIZE_MAX);
            if (!page) return page.error();
            for (Action& action : page->actions) {
                std::erase_if(action.changes,
                              [&](const ObjectChange& each) { return each.revision <= plan_.target; });
                if (std::ranges::any_of(action.changes, is_outside)) own_.push_back(std::move(action));
            }
            query.last = page->next;
        }
        return selection;
    }

    // `is_partial`: a flag such as --namespace may name only a part of an action.
    void note_nearby_actions(const Selection& selection, bool is_partial) {
        std::set<std::string_view> keys;
        for (const Candidate& candidate : selection.candidates)
            keys.insert(key_of(candidate.change));
        const auto is_selected = [&](const ObjectChange& change) { return keys.contains(change.key); };

        // The revisions of actions. Two searches may have found different parts of one.
        std::set<Revision> listed;
        std::set<std::string> deleted_namespaces;
        for (Action action : own_) {
            plan_.actions.push_back(summary_of(action, plan_.root).id);
            for (const ObjectChange& change : action.changes) {
                listed.insert(change.revision);
                if (change.is_deletion() && change.resource == namespaces)
                    deleted_namespaces.insert(change.name);
            }
            if (is_partial) std::erase_if(action.changes, is_selected);
            action.release.clear();
            if (is_partial && !action.changes.empty())
                plan_.nearby.push_back({plan_.actions.back(), summary_of(action, plan_.root).text(),
                                        NearbyAction::Relation::same_action});
        }

        ActionRows rows;
        std::set<Revision> related;
        // People expect a restored namespace to have all that a slow teardown has removed.
        const auto empties_deleted_namespace = [&](const ObjectChange& change) {
            return change.is_deletion() && deleted_namespaces.contains(change.space) && !is_selected(change);
        };
        for (const Action& action : neighbours_ | std::views::reverse) {
            if (std::ranges::all_of(action.changes, is_selected) || !listed.insert(action.last()).second)
                continue;
            const auto is_its_other_part = [&](const Action& own) { return may_be_one_command(own, action); };
            if (std::ranges::any_of(action.changes, empties_deleted_namespace) ||
                std::ranges::any_of(own_, is_its_other_part))
                related.insert(action.first());
            rows.add(summary_of(action, plan_.root));
        }
        for (const ActionSummary& row : rows.rows() | std::views::reverse)
            plan_.nearby.push_back({row.id, row.text(),
                                    related.contains(row.first)
                                        ? NearbyAction::Relation::probably_same_mistake
                                        : NearbyAction::Relation::same_time});
        std::ranges::stable_sort(plan_.nearby, {}, &NearbyAction::relation);
    }

    // Nothing in the history tells whether an object with such a key was part of the mistake.
    void note_unrecorded_objects(const Selection& selection) {
        std::set<std::string_view> spaces;
        for (const Candidate& candidate : selection.candidates)
            if (const auto path = path_of(plan_.root, key_of(candidate.change)))
                spaces.insert(path->resource == namespaces ? path->name : path->space);
        const auto matters = [&](const std::string& prefix) {
            const std::string longer = prefix + (prefix.ends_with('/') ? "" : "/") + "*";
            std::optional<ObjectPath> path = path_of(plan_.root, longer);
            if (!path) path = path_of(plan_.root, prefix);
            if (!path) return true;
            return !is_bookkeeping(path->resource) && (path->space.empty() || spaces.contains(path->space));
        };
        if (const auto warning = source_.unrecorded_warning({plan_.root, prefix_end(plan_.root)}, matters))
            plan_.caveats.push_back("objects may be missing, since " + *warning);
    }

  private:
    [[nodiscard]] Error with_reach(Error error) const {
        if (error.code != Code::key_not_found || states_.past.backup() != nullptr) return error;
        const std::optional<HistoryReach> reach = source_.reach_on_disk();
        error.message += reach ? ". The history on disk begins at " +
                                     moment_text(time_of_day() - reach->age, time_of_day())
                               : ". No member has a history on disk";
        return error;
    }

    [[nodiscard]] Error unknown_object(const std::string& key,
                                       const std::vector<std::string>& nearest) const {
        const auto without_root = [&](const std::string& each) {
            return printable(each.substr(plan_.root.size()));
        };
        return {Code::key_not_found, go_quoted(without_root(key)) +
                                         " does not name exactly one object. Did you mean " +
                                         joined_by(nearest, " or ", without_root) + "?"};
    }

    HistorySource& source_;
    const States states_;
    ChangeReader reader_;
    RevertPlan& plan_;
    std::vector<Action> own_;  // Actions that the request undoes, wholly or in part.
    std::vector<Action> neighbours_;
};

std::string gaps_text(const Past& past, Revision after) {
    std::vector<HistoryGap> gaps = past.gaps();
    std::erase_if(gaps, [&](const HistoryGap& gap) { return gap.last <= after; });
    return joined_by(gaps, "; ", [](const HistoryGap& gap) { return gap.text(); });
}

Result<Selection> select(Selector& selector, const RevertRequest& request) {
    if (!request.actions.empty()) return selector.of_actions(request.actions);
    if (!request.deleted_object.empty()) return selector.of_deletion(request.deleted_object, request.target);
    return selector.of_changes(request.changed_namespace);
}

}  // namespace

Result<Selection> select_requested_objects(HistorySource& source, Past& past, TimeLookup& times,
                                           const RevertRequest& request, RevertPlan& plan) {
    Selector selector(source, past, times, plan);
    Result<Selection> selection = select(selector, request);
    if (!selection) {
        Error error = selection.error();
        if (const std::string gaps = gaps_text(past, {}); !gaps.empty())
            error.message += ". Note that " + gaps;
        return error;
    }
    if (const std::string gaps = gaps_text(past, selection->target); !gaps.empty())
        plan.warnings.push_back("a later deletion may be missing, since " + gaps);
    selector.note_nearby_actions(*selection, request.actions.empty());
    selector.note_unrecorded_objects(*selection);
    return selection;
}

}  // namespace kvbus::kvctl::kubernetes
