#include "kvctl/kubernetes/actions/grouping.h"

#include <algorithm>
#include <deque>
#include <map>
#include <ranges>
#include <set>

#include "base/check.h"
#include "kvctl/kubernetes/layout.h"

namespace kvbus::kvctl::kubernetes {
namespace {

using Record = ObjectChange::Record;

// Where nothing else links two changes, only the pace of a program's consecutive requests does.
constexpr Moment immediate_pause_max = std::chrono::milliseconds{500};

// An unknown time links nothing.
bool is_within(std::optional<Moment> earlier, std::optional<Moment> later, Moment pause) {
    return earlier && later && *later - *earlier <= pause;
}

// An action that may still get changes.
struct Draft {
    enum class State : std::uint8_t {
        open,          // Takes changes that follow closely, and resemble its own.
        helm_pending,  // Helm's record says that the operation is in progress.
        helm_ended,    // Helm may still delete old records.
        closed,        // One of its objects was changed again, which only another command does.
    };

    Action action{};
    State state = State::open;
    std::string pending_record{};  // Key of Helm's record, in the state helm_pending.
    std::optional<Moment> last_time{};
    std::string manager{};  // Of the first change that is decoded.
    bool has_decoded = false;
    std::map<std::string, std::string> deleted_uids{};  // By key.
    std::set<std::string> keys{}, spaces{}, names{}, inventories{}, applications{};

    void add(const ObjectChange& change) {
        action.changes.push_back(change);
        last_time = change.time;
        if (change.is_decoded() && !std::exchange(has_decoded, true)) manager = change.manager;
        if (change.is_deletion()) deleted_uids[change.key] = change.uid;
        keys.insert(change.key);
        spaces.insert(change.space);
        names.insert(change.name);
        if (!change.inventory.empty()) inventories.insert(change.inventory);
        if (!change.application.empty()) applications.insert(change.application);
        if (!change.release.empty()) applications.insert(change.release);
    }

    [[nodiscard]] bool began_with_deletion() const { return action.changes.front().is_deletion(); }
};

// Whoever has created such an object, a person with kubectl is the likeliest one to delete it.
bool is_deleted_by_hand(std::string_view manager) {
    return manager.empty() || is_kubectl(manager) || is_helm(manager) || is_control_plane(manager);
}

bool has_same_author(const Draft& draft, const ObjectChange& change) {
    if (change.is_deletion() && is_deleted_by_hand(draft.manager) && is_deleted_by_hand(change.manager))
        return true;
    // An encrypted object hides its manager. A program that writes all the time must not take it along.
    if (!change.is_decoded()) return !draft.has_decoded || is_kubectl(draft.manager);
    if (!draft.has_decoded) return is_kubectl(change.manager);
    return draft.manager == change.manager;
}

// `kubectl replace --force` deletes objects and creates them again. An undo does too, but with the same uid.
bool replaces_object_of(const Draft& draft, const ObjectChange& change) {
    const auto deleted = draft.deleted_uids.find(change.key);
    return change.type == ObjectChange::Type::created && deleted != draft.deleted_uids.end() &&
           deleted->second != change.uid && is_kubectl(change.manager) &&
           change.manager != "kubectl-create" && is_within(draft.last_time, change.time, request_pause_max);
}

// Whether a change outside the namespaces of the draft is still likely to be part of the same command.
bool reaches_across_namespaces(const Draft& draft, const ObjectChange& change) {
    if (draft.applications.contains(change.application) || draft.applications.contains(change.release))
        return true;
    if (!is_within(draft.last_time, change.time, immediate_pause_max)) return false;
    const ObjectChange& previous = draft.action.changes.back();
    // Manifests mix cluster-wide objects with those of one namespace.
    if (change.space.empty() || previous.space.empty()) return true;
    // kubectl delete namespace a b, or kubectl delete configmaps --all-namespaces
    if (change.resource == previous.resource && (change.is_deletion() || change.resource == namespaces))
        return true;
    // One manifest for each namespace.
    return draft.names.contains(change.name);
}

// `kubectl apply --prune` ends by deleting what an earlier apply has created, also outside namespaces.
bool is_pruned_by(const Draft& draft, const ObjectChange& change) {
    if (!change.is_deletion() || draft.began_with_deletion()) return false;
    if (draft.manager != "kubectl-client-side-apply" || change.manager != draft.manager) return false;
    // Cluster-wide objects are pruned last.
    const bool is_cluster_wide = change.space.empty() || change.resource == namespaces;
    return is_cluster_wide ? !draft.deleted_uids.empty() : draft.spaces.contains(change.space);
}

bool continues_command(const Draft& draft, const ObjectChange& change) {
    if (!is_within(draft.last_time, change.time, request_pause_max)) return false;
    if (!is_within(draft.action.changes.front().time, change.time, action_duration_max)) return false;
    // A synchronization of an inventory creates, changes and prunes, in any namespace.
    if (draft.inventories.contains(change.inventory) && draft.manager == change.manager) return true;
    if (is_pruned_by(draft, change)) return true;
    const bool is_of_other_inventory = !change.inventory.empty() && !draft.inventories.empty();
    if (is_of_other_inventory && !change.is_deletion()) return false;
    if (change.is_deletion() != draft.began_with_deletion() || !has_same_author(draft, change)) return false;
    return draft.spaces.contains(change.space) || reaches_across_namespaces(draft, change);
}

bool continues_helm_operation(const Draft& draft, const ObjectChange& change) {
    if (!is_within(draft.action.changes.front().time, change.time, action_duration_max)) return false;
    if (change.release == draft.action.release)
        return change.is_deletion() || change.manager.empty() || is_helm(change.manager);
    const bool is_in_its_namespace = draft.action.release.starts_with(change.space + "/");
    if (!change.release.empty() || !is_in_its_namespace) return false;
    // Hooks have no mark of their release, and encryption hides the mark.
    if (change.is_decoded()) return is_helm(change.manager);
    return is_within(draft.last_time, change.time, request_pause_max);
}

// Whether the action has only removed things, and some of those from this namespace.
bool is_teardown_in(const Draft& draft, const std::string& space) {
    const auto removes = [](const ObjectChange& change) {
        return change.is_deletion() ||
               (change.record != Record::none && change.type == ObjectChange::Type::changed);
    };
    return draft.state != Draft::State::closed && draft.spaces.contains(space) &&
           !draft.deleted_uids.empty() && std::ranges::all_of(draft.action.changes, removes);
}

class Grouper {
  public:
    void add(const ObjectChange& change) {
        if (!change.is_deletion()) forget_deletion_of(change);
        if (Draft* cause = cause_of(change)) return add_consequence(*cause, change);
        // Namespaces are never replaced, even if an operator owns them.
        if (change.is_deletion() && change.is_managed && change.resource != namespaces)
            return add_managed_deletion(change);
        std::erase_if(recent_, [&](const Draft* draft) { return has_expired(*draft, change); });
        Draft& draft = draft_for(change);
        draft.add(change);
        last_ = &draft;
        if (!change.is_deletion()) return;
        note_deletion(draft, change);
        Burst& burst = burst_of(change);
        burst.draft = &draft;
        for (const ObjectChange& earlier : std::exchange(burst.unclaimed, {}))
            claim(draft, earlier);
        if (change.resource == namespaces) absorb_teardown(draft, change.space);
    }

    std::vector<Action> finish() && {
        std::vector<Action> actions;
        for (Draft& draft : drafts_) {
            if (draft.action.changes.empty()) continue;  // A teardown has absorbed it.
            draft.action.may_lack_end = draft.state == Draft::State::helm_pending;
            actions.push_back(std::move(draft.action));
        }
        std::ranges::stable_sort(actions, {}, &Action::first);
        return actions;
    }

  private:
    struct Deletion {
        Draft* draft;
        Revision revision;
    };

    // Deletions in one namespace that follow each other immediately.
    struct Burst {
        std::optional<Moment> last_time{};
        Draft* draft = nullptr;                 // Of the last deletion that is certainly a user's.
        std::vector<ObjectChange> unclaimed{};  // Deletions of managed objects, until there is a draft.
    };

    Burst& burst_of(const ObjectChange& deletion) {
        Burst& burst = bursts_[deletion.space];
        if (!is_within(burst.last_time, deletion.time, immediate_pause_max)) burst = {};
        burst.last_time = deletion.time;
        return burst;
    }

    // Usually a controller has replaced the object. But `kubectl delete secrets --all` takes managed objects
    // along with the others, and not every controller creates them again.
    void add_managed_deletion(const ObjectChange& change) {
        if (is_written_by_controllers(change.resource)) return;
        Burst& burst = burst_of(change);
        if (burst.draft == nullptr || burst.draft->state == Draft::State::closed) {
            burst.unclaimed.push_back(change);
            return;
        }
        claim(*burst.draft, change);
        burst.draft->last_time = change.time;
    }

    void claim(Draft& draft, const ObjectChange& deletion) {
        std::vector<ObjectChange>& changes = draft.action.changes;
        changes.insert(std::ranges::upper_bound(changes, deletion.revision, {}, &ObjectChange::revision),
                       deletion);
        draft.keys.insert(deletion.key);
        note_deletion(draft, deletion);
    }

    static bool has_expired(const Draft& draft, const ObjectChange& change) {
        if (draft.state == Draft::State::closed) return true;
        const Moment pause =
            draft.state == Draft::State::helm_pending ? action_duration_max : teardown_pause_max;
        return !is_within(draft.last_time, change.time, pause);
    }

    // An object is known to its dependents by its uid, and to its contents by its resource and name.
    static std::string container_id(std::string_view resource, std::string_view name) {
        return key_at("", {resource, "", name});
    }

    void note_deletion(Draft& draft, const ObjectChange& change) {
        if (change.is_decoded()) deletions_[change.uid] = {&draft, change.revision};
        if (is_container(change.resource))
            deletions_[container_id(change.resource, change.name)] = {&draft, change.revision};
    }

    void forget_deletion_of(const ObjectChange& change) {
        deletions_.erase(change.uid);
        deletions_.erase(container_id(change.resource, change.name));
    }

    // The deletion of an owner or a container always begins before those that it causes.
    Draft* cause_of(const ObjectChange& change) {
        if (!change.is_deletion()) return nullptr;
        std::vector<std::string> causes = change.owners;
        causes.push_back(container_id(namespaces, change.space));
        causes.push_back(container_id(definitions, definition_of(change.resource)));
        for (const std::string& cause : causes) {
            const auto deletion = deletions_.find(cause);
            // A newer object is in a namespace that was created again.
            if (deletion != deletions_.end() && change.created < deletion->second.revision)
                return deletion->second.draft;
        }
        return nullptr;
    }

    void add_consequence(Draft& draft, const ObjectChange& change) {
        draft.action.consequences.push_back(change);
        draft.keys.insert(change.key);
        // A manifest often begins with its namespace. kubectl then deletes the contents before it goes on.
        if (!change.is_managed && is_within(draft.last_time, change.time, request_pause_max))
            draft.last_time = change.time;
        // The chart contains its own namespace, whose deletion takes the record along.
        if (change.key == draft.pending_record) draft.state = Draft::State::helm_ended;
        note_deletion(draft, change);
    }

    Draft& draft_for(const ObjectChange& change) {
        // One transaction, which only kvctl and etcdctl write.
        if (last_ != nullptr && last_->action.last() == change.revision) return *last_;
        for (Draft* draft : recent_) {
            if (draft->state != Draft::State::open || !draft->keys.contains(change.key)) continue;
            if (replaces_object_of(*draft, change)) return *draft;
            draft->state = Draft::State::closed;
        }
        if (change.record != Record::none) return draft_for_record(change);
        for (Draft* draft : recent_ | std::views::reverse)
            if (draft->state == Draft::State::helm_pending && continues_helm_operation(*draft, change))
                return *draft;
        for (Draft* draft : recent_ | std::views::reverse)
            if (draft->state == Draft::State::open && continues_command(*draft, change)) return *draft;
        Draft& draft = new_draft();
        // Helm may have paused for a hook.
        draft.action.may_lack_start = !change.release.empty() && is_helm(change.manager);
        return draft;
    }

    // An operation begins with a pending record, and ends when that record is written again or deleted.
    Draft& draft_for_record(const ObjectChange& change) {
        const bool is_new = change.type == ObjectChange::Type::created;
        for (Draft* draft : recent_ | std::views::reverse) {
            if (draft->action.release != change.release) continue;
            if (draft->state == Draft::State::helm_pending && !is_new) {
                if (change.key == draft->pending_record && change.record != Record::pending)
                    draft->state = Draft::State::helm_ended;
                return *draft;
            }
            if (change.is_deletion() && is_within(draft->last_time, change.time, request_pause_max))
                return *draft;
            // The earlier operation was interrupted, if it is still pending.
            if (draft->state == Draft::State::helm_pending) draft->state = Draft::State::helm_ended;
            break;
        }
        // Somebody deletes the record by hand, or Helm limits its history before an upgrade.
        if (change.is_deletion())
            for (Draft* draft : recent_ | std::views::reverse)
                if (draft->state == Draft::State::open && continues_command(*draft, change)) return *draft;
        Draft& draft = new_draft();
        draft.action.may_lack_start = !is_new && change.record != Record::pending;
        if (change.is_deletion()) return draft;
        draft.action.release = change.release;
        if (change.record != Record::settled) {
            draft.state = Draft::State::helm_pending;
            draft.pending_record = change.key;
        }
        return draft;
    }

    Draft& new_draft() { return *recent_.emplace_back(&drafts_.emplace_back()); }

    // Scripts empty a namespace with several commands, and then delete it.
    void absorb_teardown(Draft& draft, const std::string& space) {
        for (Draft& earlier : drafts_ | std::views::reverse) {
            if (&earlier == &draft || earlier.action.changes.empty()) continue;
            const std::optional<Moment> began = draft.action.changes.front().time;
            if (!is_within(earlier.action.changes.front().time, began, action_duration_max)) break;
            if (is_within(earlier.last_time, began, teardown_pause_max) && is_teardown_in(earlier, space))
                absorb(draft, earlier);
        }
    }

    void absorb(Draft& draft, Draft& earlier) {
        for (const auto list : {&Action::changes, &Action::consequences}) {
            std::ranges::move(earlier.action.*list, std::back_inserter(draft.action.*list));
            std::ranges::stable_sort(draft.action.*list, {}, &ObjectChange::revision);
        }
        draft.action.may_lack_start = draft.action.may_lack_start || earlier.action.may_lack_start;
        draft.keys.merge(earlier.keys);
        for (auto& [id, deletion] : deletions_)
            if (deletion.draft == &earlier) deletion.draft = &draft;
        earlier = {.state = Draft::State::closed};
    }

    std::deque<Draft> drafts_;                   // The pointers below stay valid.
    std::vector<Draft*> recent_;                 // Drafts that the next change may join, the oldest first.
    Draft* last_ = nullptr;                      // The one that got the last change.
    std::map<std::string, Deletion> deletions_;  // By uid, and by container_id().
    std::map<std::string, Burst> bursts_;        // The latest one of each namespace.
};

}  // namespace

std::vector<Action> group_into_actions(std::span<const ObjectChange> changes) {
    KV_CHECK(std::ranges::is_sorted(changes, {}, &ObjectChange::revision));
    Grouper grouper;
    for (const ObjectChange& change : changes)
        grouper.add(change);
    return std::move(grouper).finish();
}

bool may_be_one_command(const Action& one, const Action& other) {
    const auto is_by_kubectl = [](const ObjectChange& change) { return is_kubectl(change.manager); };
    return std::ranges::any_of(one.changes, is_by_kubectl) &&
           std::ranges::any_of(other.changes, is_by_kubectl) &&
           is_within(one.changes.back().time, other.changes.front().time, immediate_pause_max) &&
           is_within(other.changes.back().time, one.changes.front().time, immediate_pause_max);
}

}  // namespace kvbus::kvctl::kubernetes
