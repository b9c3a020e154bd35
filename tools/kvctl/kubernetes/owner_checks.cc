#include "kvctl/kubernetes/owner_checks.h"

#include <algorithm>
#include <map>
#include <set>

#include "kvctl/history/old_state.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/object.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::kubernetes {
namespace {

struct Relative {
    std::string key;
    Revision created;
    std::string uid{};  // Empty if the object cannot be decoded.
    std::vector<std::string> owners{};
};

// A reference does not tell its owner's resource, so this goes through all keys, and reads the chosen ones.
Result<std::vector<Relative>> present_relatives(
    Client& client, const RevertPlan& plan,
    const std::function<bool(const KeyValue&, const ObjectPath&)>& is_chosen) {
    if (plan.root.empty())
        return std::vector<Relative>{};  // No API server has stored a key outside all folders.
    std::vector<std::string> keys;
    const auto choose = [&](std::vector<KeyValue>& page) {
        for (const KeyValue& record : page)
            if (const auto path = path_of(plan.root, record.key); path && is_chosen(record, *path))
                keys.push_back(record.key);
        return true;
    };
    const Result<Header> scanned = client.scan(
        plan.root, {.range_end = prefix_end(plan.root), .keys_only = true, .revision = plan.base}, choose);
    if (!scanned) return scanned.error();
    std::vector<Relative> relatives;
    const Result<void> read = visit_records(client, keys, plan.base, [&](const KeyValue& record) {
        const std::optional<Object> object = parse_object(record.value);
        relatives.push_back({record.key, record.create_revision, object ? object->uid() : "",
                             object ? object->owner_uids() : std::vector<std::string>{}});
    });
    if (!read) return read.error();
    return relatives;
}

std::string space_of(const RevertPlan& plan, const Change& change) {
    const std::optional<ObjectPath> path = path_of(plan.root, key_of(change));
    return std::string(path ? path->space : "");
}

// Returns the references that the change adds.
std::vector<Node> new_owners_of(const Change& change) {
    const std::optional<Object> before = change.current ? parse_object(change.current->value) : std::nullopt,
                                after = change.target ? parse_object(change.target->value) : std::nullopt;
    const bool keeps_owners = before && !before->is_terminating() && !before->owner_references().empty();
    return !after || keeps_owners ? std::vector<Node>{} : after->owner_references();
}

}  // namespace

Result<void> omit_adopters(Client& client, RevertPlan& plan) {
    std::set<std::string, std::less<>> deleted, spaces;
    Revision first_creation = machine::revision_max;
    for (const Change& change : plan.objects) {
        if (change.target) continue;
        deleted.insert(key_of(change));
        spaces.insert(space_of(plan, change));
        first_creation = std::min(first_creation, change.current->create_revision);
    }
    if (deleted.empty()) return {};
    const auto relatives =
        present_relatives(client, plan, [&](const KeyValue& record, const ObjectPath& path) {
            return record.mod_revision > first_creation && !is_bookkeeping(path.resource) &&
                   (spaces.contains("") || spaces.contains(path.space));
        });
    if (!relatives) return relatives.error();
    std::multimap<std::string, const Relative*> by_owner;
    for (const Relative& relative : *relatives)
        for (const std::string& owner : relative.owners)
            by_owner.emplace(owner, &relative);

    plan.omit_objects_if(Omission::unsafe, [&](const Change& change) -> std::string {
        const std::optional<Object> owner =
            change.target ? std::nullopt : parse_object(change.current->value);
        std::set<std::string> seen;
        for (std::vector uids(owner ? 1 : 0, owner ? owner->uid() : ""); !uids.empty();) {
            auto [dependent, end] = by_owner.equal_range(uids.back());
            for (uids.pop_back(); dependent != end; ++dependent) {
                const Relative& each = *dependent->second;
                if (each.created < change.current->create_revision && !deleted.contains(each.key))
                    return "it has adopted the older " + go_quoted(each.key) +
                           ", which would be deleted with it. Delete it with kubectl delete --cascade=orphan";
                if (seen.insert(each.uid).second) uids.push_back(each.uid);
            }
        }
        return {};
    });
    return {};
}

Result<void> omit_ownerless(Client& client, RevertPlan& plan) {
    std::map<std::string, std::vector<Node>> references;  // By key.
    std::map<std::string, std::string> planned_uids;      // By key.
    std::set<std::string> uids;                           // Of the objects that will exist.
    for (const Change& change : plan.objects) {
        references[key_of(change)] = new_owners_of(change);
        if (const auto object = change.target ? parse_object(change.target->value) : std::nullopt)
            uids.insert(planned_uids[key_of(change)] = object->uid());
    }
    std::set<std::string, std::less<>> names;
    for (const auto& [key, owners] : references)
        for (const Node& owner : owners)
            if (!uids.contains(owner.string_at("uid"))) names.insert(owner.string_at("name"));
    if (names.empty()) return {};
    const auto relatives = present_relatives(
        client, plan,
        [&](const KeyValue& /*record*/, const ObjectPath& path) { return names.contains(path.name); });
    if (!relatives) return relatives.error();
    std::set<std::string> undecoded;  // Any object of such a name may be the owner.
    const auto name_in = [](const std::string& key) { return key.substr(key.rfind('/') + 1); };
    for (const Relative& relative : *relatives) {
        if (relative.uid.empty()) {
            undecoded.insert(name_in(relative.key));
        } else {
            uids.insert(relative.uid);
        }
    }
    for (const Change& change : plan.objects)
        if (change.target && !planned_uids.contains(key_of(change)))
            undecoded.insert(name_in(key_of(change)));

    const auto why = [&](const Change& change) -> std::string {
        const std::vector<Node>& owners = references[key_of(change)];
        const auto may_exist = [&](const Node& owner) {
            return uids.contains(owner.string_at("uid")) || undecoded.contains(owner.string_at("name"));
        };
        if (owners.empty() || std::ranges::any_of(owners, may_exist)) return {};
        if (!change.current) uids.erase(planned_uids[key_of(change)]);
        return "its owner, the " + printable(owners.front().string_at("kind")) + " " +
               go_quoted(owners.front().string_at("name")) + ", is gone. Restore the owner instead";
    };
    while (plan.omit_objects_if(Omission::ownerless, why)) {
    }
    return {};
}

}  // namespace kvbus::kvctl::kubernetes
