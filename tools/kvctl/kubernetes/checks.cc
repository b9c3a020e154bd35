#include "kvctl/kubernetes/checks.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/clock.h"
#include "config/setting_values.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/object.h"
#include "kvctl/kubernetes/object_rules.h"
#include "kvctl/kubernetes/owner_checks.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/moments.h"

namespace kvbus::kvctl::kubernetes {
namespace {

std::set<std::int64_t> node_ports_of(const Object& service) {
    std::set<std::int64_t> ports{number_at(service.root, {"spec", "healthCheckNodePort"})};
    for (const Node& port : items_at(service.root, {"spec", "ports"}))
        ports.insert(number_at(port, {"nodePort"}));
    ports.erase(0);
    return ports;
}

// For example: "the address 10.96.0.7", "the node port 30080".
std::set<std::string> allocations_of(const Object& service) {
    std::set<std::string> addresses{text_at(service.root, {"spec", "clusterIP"})}, allocations;
    for (const Node& address : items_at(service.root, {"spec", "clusterIPs"}))
        addresses.insert(address.text);
    for (const std::string& address : addresses)
        if (!address.empty() && address != "None") allocations.insert("the address " + printable(address));
    for (const std::int64_t port : node_ports_of(service))
        allocations.insert("the node port " + std::to_string(port));
    return allocations;
}

// Returns nothing for a deletion.
std::optional<ObjectPath> written_path(const Change& change, const std::string& root) {
    return change.after ? path_of(root, key_of(change)) : std::nullopt;
}

bool writes_resource(const Change& change, const std::string& root, std::string_view resource) {
    const std::optional<ObjectPath> path = written_path(change, root);
    return path && path->resource == resource;
}

std::optional<Object> written_object(const Change& change, const std::string& root,
                                     std::string_view resource) {
    return writes_resource(change, root, resource) ? parse_object(change.after->value) : std::nullopt;
}

class Checks {
  public:
    Checks(Client& client, Inclusions included, RevertPlan& plan)
        : client_(client), root_(plan.root), included_(included), plan_(plan) {}

    Result<void> run() {
        using Check = Result<void> (Checks::*)();
        for (const Check check :
             {&Checks::check_adoptions, &Checks::check_encryption_keys, &Checks::check_versions,
              &Checks::check_services, &Checks::check_owners, &Checks::check_volumes,
              &Checks::check_namespaces, &Checks::check_controller_manager}) {
            Result<void> checked = (this->*check)();
            if (checked) continue;
            if (checked.error().code != Code::permission_denied) return checked;
            plan_.warnings.push_back("a check before the write was not made: " + checked.error().message);
        }
        return {};
    }

  private:
    struct Present {
        bool exists = false;
        std::optional<Object> object{};  // None also if it cannot be decoded.
    };
    Result<Present> present_at(const ObjectPath& path) {
        const Result<GetResult> read = client_.get(key_at(root_, path), {.revision = plan_.base});
        if (!read) return read.error();
        return read->kvs.empty() ? Present{} : Present{true, parse_object(read->kvs.front().value)};
    }

    // Visits the present objects of a resource until `visit` returns false.
    Result<void> scan(std::string_view resource, const std::function<bool(const KeyValue&)>& visit) {
        const std::string folder = key_at(root_, {resource, "", ""});
        const Result<Header> scanned =
            client_.scan(folder, {.range_end = prefix_end(folder), .revision = plan_.base},
                         [&](std::vector<KeyValue>& page) { return std::ranges::all_of(page, visit); });
        if (!scanned) return scanned.error();
        return {};
    }

    [[nodiscard]] bool is_planned(const std::string& key) const {
        return std::ranges::any_of(plan_.objects,
                                   [&](const Change& each) { return each.after && key_of(each) == key; });
    }

    Result<void> check_adoptions() { return included_.raw ? Result<void>{} : omit_adopters(client_, plan_); }
    Result<void> check_owners() { return included_.raw ? Result<void>{} : omit_ownerless(client_, plan_); }

    // One value that the API server cannot decrypt makes every list of its resource fail. So does a plain
    // one, once the provider `identity` is removed. Here such a value has the key "".
    Result<void> check_encryption_keys() {
        if (included_.retired_keys) return {};
        std::map<std::string, std::set<std::string, std::less<>>, std::less<>> unproven;  // By resource.
        for (const Change& change : plan_.objects)
            if (const auto path = written_path(change, root_))
                unproven[std::string(path->resource)].emplace(encryption_key_of(change.after->value));
        Result<void> failure;
        for (auto& [resource, keys] : unproven) {
            bool has_encrypted = false;
            Result<void> scanned = scan(resource, [&, &keys = keys](const KeyValue& present) {
                has_encrypted = has_encrypted || !encryption_key_of(present.value).empty();
                keys.erase(std::string(encryption_key_of(present.value)));
                return !keys.empty();
            });
            if (!has_encrypted) keys.erase("");
            if (!scanned && (scanned.error().code != Code::permission_denied || !keys.empty()))
                failure = std::move(scanned);
        }
        plan_.omit_objects_if(Omission::retired_key, [&](const Change& change) -> std::string {
            const std::optional<ObjectPath> path = written_path(change, root_);
            if (!path) return {};
            const std::string_view key = encryption_key_of(change.after->value);
            if (!unproven.find(path->resource)->second.contains(key)) return {};
            if (key.empty())
                return "it is not encrypted, unlike all present objects of " + printable(path->resource);
            return "it is encrypted with " + printable(key) + ", which no present object of " +
                   printable(path->resource) + " uses";
        });
        return failure;
    }

    Result<void> check_versions() {
        std::map<std::string, Present> by_name;  // The definitions, as they will be.
        for (const Change& change : plan_.objects) {
            const std::optional<ObjectPath> path = written_path(change, root_);
            if (path && path->resource == definitions)
                by_name[std::string(path->name)] = {true, parse_object(change.after->value)};
            const std::string name = path ? definition_of(path->resource) : "";
            if (name.empty() || by_name.contains(name)) continue;
            Result<Present> definition = present_at({definitions, "", name});
            if (!definition) return definition.error();
            by_name[name] = std::move(*definition);
        }
        plan_.omit_objects_if(Omission::retired_version, [&](const Change& change) -> std::string {
            const std::optional<ObjectPath> path = written_path(change, root_);
            const auto found = path ? by_name.find(definition_of(path->resource)) : by_name.end();
            const std::optional<Object> object = found != by_name.end() && found->second.object
                                                     ? parse_object(change.after->value)
                                                     : std::nullopt;
            const std::string version = object ? object->root.string_at("apiVersion") : "";
            if (!object || has_version(*found->second.object, version.substr(version.find('/') + 1)))
                return {};
            return "it is stored as " + printable(version) + ". Add that version to " +
                   go_quoted(found->first) + " again";
        });
        return {};
    }

    Result<void> check_services() {
        const auto writes_service = [&](const Change& change) {
            return writes_resource(change, root_, services);
        };
        if (std::ranges::none_of(plan_.objects, writes_service)) return {};
        std::map<std::string, std::string> holders;  // The keys of Services, by allocation.
        std::set<std::string> deleted;
        for (const Change& change : plan_.objects)
            if (!change.after) deleted.insert(key_of(change));
        bool is_complete = true;
        Result<void> scanned = scan(services, [&](const KeyValue& present) {
            if (deleted.contains(present.key)) return true;
            const std::optional<Object> service = parse_object(present.value);
            is_complete = is_complete && service;
            for (const std::string& allocation : service ? allocations_of(*service) : std::set<std::string>{})
                holders.emplace(allocation, present.key);
            return true;
        });
        if (!scanned) return scanned;
        plan_.omit_objects_if(Omission::taken, [&](const Change& change) -> std::string {
            const std::optional<Object> service = written_object(change, root_, services);
            is_complete = is_complete && (service || !writes_service(change));
            for (const std::string& allocation : service ? allocations_of(*service) : std::set<std::string>{})
                if (const auto holder = holders.find(allocation);
                    holder != holders.end() && holder->second != key_of(change))
                    return go_quoted(holder->second) + " has " + allocation +
                           ". Create this Service again with kubectl";
            return {};
        });
        if (!is_complete)
            plan_.warnings.emplace_back(
                "some Services cannot be decoded, so it is unknown whether addresses and ports are taken");
        return {};
    }

    Result<void> check_volumes() {
        for (const Change& change : plan_.objects) {
            const std::optional<Object> claim = written_object(change, root_, "persistentvolumeclaims");
            const std::string name = claim ? text_at(claim->root, {"spec", "volumeName"}) : "";
            const ObjectPath path{"persistentvolumes", "", name};
            if (name.empty() || is_planned(key_at(root_, path))) continue;
            const Result<Present> volume = present_at(path);
            if (!volume) return volume.error();
            if (const char* fate = fate_of(*volume, *claim, change.before.has_value()))
                plan_.warnings.push_back("the volume " + go_quoted(name) + " of " +
                                         go_quoted(key_of(change)) + " " + fate);
        }
        return {};
    }

    static const char* fate_of(const Present& present, const Object& claim, bool has_claim) {
        const auto& [exists, volume] = present;
        if (!exists)
            return "is gone, so the claim will be Lost. Restore its data from a backup of the storage";
        if (!volume) return nullptr;
        if (volume->is_terminating()) return "is being deleted";
        if (const std::string bound = text_at(volume->root, {"spec", "claimRef", "uid"});
            !bound.empty() && bound != claim.uid())
            return "belongs to another claim now";
        if (!has_claim && text_at(volume->root, {"spec", "persistentVolumeReclaimPolicy"}) == "Delete")
            return "is released with the reclaim policy Delete, so its data may be gone";
        return nullptr;
    }

    Result<void> check_namespaces() {
        std::set<std::string> spaces;
        for (const Change& change : plan_.objects)
            if (const auto path = path_of(root_, key_of(change));
                path && !change.before && !path->space.empty())
                spaces.emplace(path->space);
        for (const std::string& name : spaces) {
            const ObjectPath path{namespaces, "", name};
            if (is_planned(key_at(root_, path))) continue;
            const Result<Present> space = present_at(path);
            if (!space) return space.error();
            if (!space->exists || (space->object && space->object->is_terminating()))
                plan_.warnings.push_back("the namespace " + go_quoted(name) +
                                         " is deleted or terminating; restore it with --namespace");
        }
        return {};
    }

    // A controller manager without leader election has no Lease, so a missing one proves nothing.
    Result<void> check_controller_manager() {
        const auto ends_termination = [&](const Change& change) {
            return writes_resource(change, root_, namespaces) && change.before &&
                   is_terminating(change.before->value);
        };
        if (std::ranges::none_of(plan_.objects, recreates)) return {};
        const Result<Present> lease = present_at({"leases", "kube-system", "kube-controller-manager"});
        const bool is_known = lease && lease->object;
        const std::string holder = is_known ? current_holder(*lease->object) : "";
        if (std::ranges::any_of(plan_.objects, ends_termination) && !included_.live &&
            (!is_known || !holder.empty()))
            return Error{
                Code::compare_failed,
                "the namespace is still terminating, and " +
                    (is_known ? "the controller manager " + holder + " goes"
                              : "a controller manager may go") +
                    " on deleting its objects and volumes. Stop the controller managers now, and try again "
                    "once their Lease has expired, or with --include-live"};
        if (!lease) return lease.error();
        if (!holder.empty())
            plan_.warnings.push_back("the controller manager " + holder +
                                     " runs, so controllers may replace restored Pods and ReplicaSets");
        return {};
    }

    static std::string current_holder(const Object& lease) {
        const Moment now = time_of_day();
        const std::string text = text_at(lease.root, {"spec", "renewTime"});
        const std::int64_t renewed =
            text.empty()
                ? number_at(lease.root, {"spec", "renewTime", "seconds"})
                : parse_moment(text.substr(0, text.find('.')) + "Z", now).value_or(now).count() / 1000;
        const bool is_current =
            now.count() / 1000 - number_at(lease.root, {"spec", "leaseDurationSeconds"}) <= renewed;
        return is_current ? printable(text_at(lease.root, {"spec", "holderIdentity"})) : "";
    }

    Client& client_;
    const std::string& root_;
    const Inclusions included_;
    RevertPlan& plan_;
};

// The bitmap is a big-endian number, whose lowest bit stands for the first port of a range such as
// "30000-32767".
bool mark_ports(Object& allocation, const std::set<std::int64_t>& ports) {
    const std::string range = text_at(allocation.root, {"range"});
    const auto first = leading_number<std::uint16_t>(range);
    const auto last = first && !first->second.empty() ? leading_number<std::uint16_t>(first->second.substr(1))
                                                      : std::nullopt;
    if (!last || allocation.envelope_head.empty()) return false;
    Node bitmap{Node::Type::string, text_at(allocation.root, {"data"})};
    const std::string before = bitmap.text;
    for (const std::int64_t port : ports) {
        if (port < first->first || port > last->first) continue;
        const auto bit = static_cast<std::size_t>(port - first->first);
        if (bitmap.text.size() <= bit / 8) bitmap.text.insert(0, bit / 8 + 1 - bitmap.text.size(), '\0');
        char& byte = bitmap.text[bitmap.text.size() - 1 - bit / 8];
        byte = static_cast<char>(byte | 1 << bit % 8);
    }
    set_member(allocation.root, "data", &bitmap);
    return bitmap.text != before;
}

}  // namespace

Result<void> check_objects(Client& client, Inclusions included, RevertPlan& plan) {
    return Checks(client, included, plan).run();
}

Result<void> reserve_node_ports(Client& client, const RevertPlan& plan) {
    std::set<std::int64_t> ports;
    for (const Change& change : plan.objects)
        if (const auto service = written_object(change, plan.root, services))
            ports.merge(node_ports_of(*service));
    const std::string key = key_at(plan.root, {"ranges", "", "servicenodeports"});
    while (!ports.empty()) {
        const Result<GetResult> read = client.get(key);
        if (!read) return read.error();
        std::optional<Object> allocation =
            read->kvs.empty() ? std::nullopt : parse_object(read->kvs.front().value);
        if (!allocation || !mark_ports(*allocation, ports)) break;
        const Result<TxnResult> written =
            client.txn({{mod_revision_of(key, Relation::equal, read->kvs.front().mod_revision)},
                        {{TxnPut{key, encode(*allocation)}}}});
        if (!written) return written.error();
        if (written->succeeded) break;
    }
    return {};
}

}  // namespace kvbus::kvctl::kubernetes
