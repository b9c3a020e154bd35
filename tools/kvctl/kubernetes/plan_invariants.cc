#include "kvctl/kubernetes/plan_invariants.h"

#include <set>

#include "base/check.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/object_rules.h"

namespace kvbus::kvctl::kubernetes {
namespace {

void assert_each_key_has_one_fate(const RevertPlan& plan) {
    std::set<std::string_view> keys;
    const auto add = [&](const std::vector<Change>& changes) {
        for (const Change& change : changes) {
            KV_CHECK(change.current || change.target);
            KV_CHECK(keys.insert(key_of(change)).second, key_of(change));
        }
    };
    add(plan.changes);
    add(plan.objects);
    for (const auto& [reason, changes] : plan.omitted)
        add(changes);
}

void assert_write_is_sound(const RevertPlan& plan, const Change& change) {
    const auto& [present, wanted] = change;
    // The write compares this revision, so it cannot overwrite what the plan has not seen.
    KV_CHECK(!present || (present->mod_revision && present->mod_revision <= plan.base), key_of(change));
    if (!wanted) return;
    KV_CHECK(!present || present->key == wanted->key, key_of(change));
    // Otherwise the object would vanish by itself later.
    KV_CHECK(!wanted->lease && !has_ttl(*wanted), key_of(change));
}

// An object that is written before its namespace or definition is invisible, and nothing would clean it up.
void assert_containers_come_first(const RevertPlan& plan) {
    std::set<std::string> needed;  // The keys of the containers of the objects so far.
    for (const Change& change : plan.objects) {
        const std::optional<ObjectPath> path = path_of(plan.root, key_of(change));
        if (!path || !change.target) continue;
        KV_CHECK(!needed.contains(key_of(change)), key_of(change));
        // ServiceAccounts come even earlier, since a new Namespace gets a default account at once.
        if (const auto object = parse_object(change.target->value);
            object && object->type() == "ServiceAccount")
            continue;
        if (is_container(path->resource)) continue;
        needed.insert(key_at(plan.root, {namespaces, "", path->space}));
        needed.insert(key_at(plan.root, {definitions, "", definition_of(path->resource)}));
    }
}

}  // namespace

void assert_invariants(const RevertPlan& plan) {
    if (plan.objects.empty()) return;
    // Controllers write into the range all the time, so a guard would fail every undo halfway.
    KV_CHECK(!plan.guard);
    assert_each_key_has_one_fate(plan);
    for (const Change& change : plan.objects)
        assert_write_is_sound(plan, change);
    assert_containers_come_first(plan);
}

}  // namespace kvbus::kvctl::kubernetes
