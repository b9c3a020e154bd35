#include "kvctl/kubernetes/selection.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/object.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::kubernetes {
namespace {

using CandidatesByKey = std::map<std::string, Candidate>;

CandidatesByKey candidates_of(OldRecords old, bool undoes_deletion) {
    CandidatesByKey candidates;
    for (auto& [key, record] : old)
        candidates.emplace(
            key, Candidate{.change = {std::nullopt, std::move(record)}, .undoes_deletion = undoes_deletion});
    return candidates;
}

Result<Selection> with_present(const States& states, Selection selection, CandidatesByKey candidates) {
    std::vector<std::string> keys;
    for (const auto& [key, candidate] : candidates)
        keys.push_back(key);
    Result<Records> present = records_at(states.client, keys, states.base);
    if (!present) return present.error();
    for (std::size_t index = 0; auto& [key, candidate] : candidates) {
        candidate.change.current = std::move((*present)[index++]);
        // Otherwise the action has created the object, and it is gone already.
        if (candidate.change.current || candidate.change.target)
            selection.candidates.push_back(std::move(candidate));
    }
    return selection;
}

// A backup's history may have an earlier deletion of the same name, which must not count while it is intact.
Result<Revision> moment_before_deletion(const Past& past, const ObjectPath& path,
                                        std::span<const WatchEvent> versions, Revision latest) {
    Revision until = latest;
    if (!until) until = past.backup() != nullptr ? past.backup()->newest : last_deletion(versions);
    Result<Revision> intact = last_intact(versions, until);
    if (!intact || *intact == until || !is_container(path.resource)) return intact;
    const auto version = std::ranges::upper_bound(
        versions, *intact, {}, [](const WatchEvent& each) { return each.kv.mod_revision; });
    if (const std::string& value = std::prev(version)->kv.value;
        parse_object(value) || !is_stored_object(value))
        return intact;
    return Error{Code::invalid_argument,
                 "it is encrypted or cannot be decoded, so the start of its deletion is unknown. "
                 "Give 'kvctl revert' an earlier state with --rev or --at"};
}

// The garbage collector may act long after a deletion, so the search for dependents goes on until now. But a
// gap after the object's removal must not refuse the undo, and ends that search instead.
Revision end_of_search(const States& states, std::span<const WatchEvent> versions, Revision intact) {
    const auto removal = std::ranges::find_if(versions, [&](const WatchEvent& version) {
        return !version.is_put && version.kv.mod_revision > intact;
    });
    if (removal == versions.end()) return states.base;
    for (const HistoryGap& gap : states.past.gaps())
        if (gap.first > removal->kv.mod_revision) return std::min(states.base, Revision{gap.first.value - 1});
    return states.base;
}

// Returns the state before the first change of each key, and that after the last one.
Result<CandidatesByKey> read_own_changes(ChangeReader& reader, std::span<const ObjectChange> changes) {
    std::map<std::pair<Revision, std::string_view>, const ObjectChange*> unread;
    for (const ObjectChange& change : changes)
        unread[{change.revision, change.key}] = &change;
    CandidatesByKey candidates;
    const auto take = [&](WatchEvent& event) {
        const auto change = unread.extract({event.kv.mod_revision, event.kv.key});
        if (!change) return;
        Candidate& candidate =
            candidates.try_emplace(event.kv.key, Candidate{{std::nullopt, std::move(event.previous)}})
                .first->second;
        // An object that the action has both created and deleted has nothing to restore.
        candidate.undoes_deletion = change.mapped()->is_deletion() && candidate.change.target;
        candidate.mistake.reset();
        if (!candidate.undoes_deletion)
            candidate.mistake.emplace(event.is_put ? std::optional(std::move(event.kv)) : std::nullopt);
    };
    const auto gap = reader.visit({changes.front().revision, changes.back().revision, Resources::all}, take);
    if (!gap) return gap.error();
    if (unread.empty()) return candidates;
    return *gap ? (*gap)->error()
                : Error{Code::compacted, "the history has lost a part of the action meanwhile"};
}

bool is_update(const Candidate& candidate) {
    const std::optional<KeyValue>& wanted = candidate.change.target;
    const std::optional<KeyValue> mistake = candidate.mistake.value_or(std::nullopt);
    return wanted && mistake && wanted->create_revision == mistake->create_revision;
}

// Each deletion's dependents come back as they were before the first deletion of its sort. Containers are a
// sort of their own: a teardown may take seconds, and what was written into the namespace meanwhile counts.
Result<OldRecords> read_consequences(const States& states, std::span<const ObjectChange> changes) {
    OldRecords records;
    for (const bool of_containers : {false, true}) {
        std::set<std::string> keys;
        const ObjectChange *first = nullptr, *last = nullptr;
        for (const ObjectChange& change : changes) {
            if (!change.is_deletion() || is_container(change.resource) != of_containers) continue;
            if (keys.empty()) first = &change;
            last = &change;
            keys.insert(change.key);
        }
        if (keys.empty()) continue;
        const Result<std::vector<WatchEvent>> versions = states.past.versions(last->key);
        if (!versions) return versions.error();
        Result<OldRecords> found =
            with_all_dependents(states, keys, Revision{first->revision.value - 1},
                                end_of_search(states, *versions, Revision{last->revision.value - 1}));
        if (!found) return found;
        records.merge(*found);  // The earlier state of a key stays.
    }
    // Without its claims, a StatefulSet that grows again would start on empty volumes.
    for (const ObjectChange& change : changes) {
        if (change.resource != "statefulsets" || change.type != ObjectChange::Type::changed) continue;
        Result<OldRecords> claims = claims_deleted_with_pods(
            states, {change.resource, change.space, change.name}, Revision{change.revision.value - 1});
        if (!claims) return claims;
        records.merge(*claims);
    }
    return records;
}

}  // namespace

Result<Selection> select_deletion(const States& states, const std::string& key, Revision latest) {
    const std::optional<ObjectPath> path = path_of(states.root, key);
    if (!path)
        return Error{Code::invalid_argument, go_quoted(key) + " is not the key of an object, such as " +
                                                 states.root + "deployments/shop/web"};
    const Result<std::vector<WatchEvent>> versions = states.past.versions(key);
    const Result<Revision> target =
        versions ? moment_before_deletion(states.past, *path, *versions, latest) : versions.error();
    if (!target) return Error{target.error().code, go_quoted(key) + ": " + target.error().message};
    Result<OldRecords> old =
        with_all_dependents(states, {key}, *target, end_of_search(states, *versions, *target));
    if (!old) return old.error();
    return with_present(states, {.target = *target, .deletion = next_deletion(*versions, *target)},
                        candidates_of(std::move(*old), true));
}

Result<Selection> select_changes(const States& states, const std::string& space, Revision target) {
    Result<OldRecords> old = namespace_records(states, space, target, states.base);
    if (!old) return old.error();
    CandidatesByKey candidates = candidates_of(std::move(*old), false);
    bool exists = !candidates.empty();
    const auto find_created = [&](std::vector<KeyValue>& page) {
        for (KeyValue& record : page) {
            if (!is_part_of_namespace(states.root, record.key, space)) continue;
            exists = true;
            if (states.past.backup() != nullptr || record.mod_revision > target)
                candidates.try_emplace(std::move(record.key));
        }
        return true;
    };
    const Result<Header> scanned = states.client.scan(
        states.root, {.range_end = prefix_end(states.root), .keys_only = true, .revision = states.base},
        find_created);
    if (!scanned) return scanned.error();
    if (!exists)
        return Error{Code::key_not_found,
                     "there is no namespace " + go_quoted(space) + ", and there was none then"};
    return with_present(states, {target}, std::move(candidates));
}

Result<Selection> select_actions(const States& states, ChangeReader& reader,
                                 std::span<const Action> actions) {
    std::vector<ObjectChange> changes;
    for (const Action& action : actions)
        changes.insert(changes.end(), action.changes.begin(), action.changes.end());
    KV_CHECK(!changes.empty() && std::ranges::is_sorted(actions, {}, &Action::first));
    std::ranges::stable_sort(changes, {}, &ObjectChange::revision);
    Result<CandidatesByKey> candidates = read_own_changes(reader, changes);
    if (!candidates) return candidates.error();
    OldRecords consequences;
    for (const Action& action : actions) {
        Result<OldRecords> found = read_consequences(states, action.changes);
        if (!found) return found.error();
        consequences.merge(*found);  // The earlier state of a key stays.
    }
    for (auto& [key, consequence] : candidates_of(std::move(consequences), true)) {
        const auto [own, is_new] = candidates->try_emplace(key, std::move(consequence));
        // The action has changed the object, and then deleted its namespace, as Helm does with its record.
        if (!is_new && is_update(own->second))
            own->second = {.change = std::move(own->second.change), .undoes_deletion = true};
    }
    return with_present(states, {Revision{changes.front().revision.value - 1}}, std::move(*candidates));
}

Result<Revision> last_revision_without_termination(const States& states, const std::set<std::string>& keys,
                                                   Revision latest) {
    KV_CHECK(!keys.empty());
    const KeyFilter filter{{*keys.begin(), *keys.rbegin() + '\0'}};
    // Each round goes back before one termination, at which time another object may have been terminating.
    for (Revision revision = latest;;) {
        std::set<std::string> terminating;
        const Result<void> visited = states.past.visit(filter, revision, states.base, [&](KeyValue&& record) {
            terminating.erase(record.key);
            if (keys.contains(record.key) && is_terminating(record.value)) terminating.insert(record.key);
        });
        if (!visited) return visited.error();
        if (terminating.empty()) return revision;
        const Result<std::vector<WatchEvent>> versions = states.past.versions(*terminating.begin());
        Result<Revision> intact = versions ? last_intact(*versions, revision) : versions.error();
        if (!intact) return intact;
        // The members have lost these versions meanwhile.
        if (*intact == revision) return Error{Code::key_not_found, "the history has changed"};
        revision = *intact;
    }
}

}  // namespace kvbus::kvctl::kubernetes
