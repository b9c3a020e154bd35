#include "kvctl/kubernetes/checks.h"

#include <algorithm>
#include <map>
#include <set>

#include "kvctl/kubernetes/allocations.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/object.h"
#include "kvctl/kubernetes/object_rules.h"
#include "kvctl/kubernetes/owner_checks.h"
#include "kvctl/kubernetes/planned_objects.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::kubernetes {
namespace {

class Checks {
  public:
    Checks(Client& client, TimeLookup& times, Inclusions included, RevertPlan& plan)
        : client_(client), times_(times), root_(plan.root), included_(included), plan_(plan) {}

    Result<void> run() {
        using Check = Result<void> (Checks::*)();
        for (const Check check :
             {&Checks::check_adoptions, &Checks::check_encryption_keys, &Checks::check_versions,
              &Checks::check_holdings, &Checks::check_owners, &Checks::check_volumes,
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

    [[nodiscard]] bool is_planned(const std::string& key) const {
        return std::ranges::any_of(plan_.objects,
                                   [&](const Change& each) { return each.target && key_of(each) == key; });
    }

    Result<void> check_adoptions() { return included_.raw ? Result<void>{} : omit_adopters(client_, plan_); }
    Result<void> check_holdings() { return check_allocations(client_, included_, plan_); }
    Result<void> check_owners() { return included_.raw ? Result<void>{} : omit_ownerless(client_, plan_); }

    // One value that the API server cannot decrypt makes every list of its resource fail. So does a plain
    // one, once the provider `identity` is removed. Here such a value has the key "".
    Result<void> check_encryption_keys() {
        if (included_.retired_keys) return {};
        std::map<std::string, std::set<std::string, std::less<>>, std::less<>> unproven;  // By resource.
        for (const Change& change : plan_.objects)
            if (const auto path = written_path(change, root_))
                unproven[std::string(path->resource)].emplace(encryption_key_of(change.target->value));
        Result<void> failure;
        for (auto& [resource, keys] : unproven) {
            bool has_encrypted = false;
            Result<void> scanned =
                visit_present(client_, plan_, resource, [&, &keys = keys](const KeyValue& present) {
                    const std::string key = encryption_key_of(present.value);
                    has_encrypted = has_encrypted || !key.empty();
                    keys.erase(key);
                    return !keys.empty();
                });
            if (!has_encrypted) keys.erase("");
            if (!scanned && (scanned.error().code != Code::permission_denied || !keys.empty()))
                failure = std::move(scanned);
        }
        plan_.omit_objects_if(Omission::retired_key, [&](const Change& change) -> std::string {
            const std::optional<ObjectPath> path = written_path(change, root_);
            if (!path) return {};
            const std::string key = encryption_key_of(change.target->value);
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
                by_name[std::string(path->name)] = {true, parse_object(change.target->value)};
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
                                                     ? parse_object(change.target->value)
                                                     : std::nullopt;
            const std::string version = object ? object->root.string_at("apiVersion") : "";
            if (!object || has_version(*found->second.object, version.substr(version.find('/') + 1)))
                return {};
            return "it is stored as " + printable(version) + ". Add that version to " +
                   go_quoted(found->first) + " again";
        });
        return {};
    }

    Result<void> check_volumes() {
        for (const Change& change : plan_.objects) {
            // The provisioner removes the object only after the disk.
            if (const auto removed =
                    change.current ? std::nullopt : written_object(change, root_, "persistentvolumes");
                removed && text_at(removed->root, {"spec", "persistentVolumeReclaimPolicy"}) == "Delete")
                plan_.caveats.push_back(go_quoted(key_of(change)) +
                                        " has the reclaim policy Delete, so its data may be gone");
            const std::optional<Object> claim = written_object(change, root_, "persistentvolumeclaims");
            const std::string name = claim ? text_at(claim->root, {"spec", "volumeName"}) : "";
            const ObjectPath path{"persistentvolumes", "", name};
            if (name.empty() || is_planned(key_at(root_, path))) continue;
            const Result<Present> volume = present_at(path);
            if (!volume) return volume.error();
            if (const char* fate = fate_of(*volume, *claim, change.current.has_value()))
                plan_.caveats.push_back("the volume " + go_quoted(name) + " of " + go_quoted(key_of(change)) +
                                        " " + fate);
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
                path && !change.current && !path->space.empty())
                spaces.emplace(path->space);
        for (const std::string& name : spaces) {
            const ObjectPath path{namespaces, "", name};
            if (is_planned(key_at(root_, path))) continue;
            const Result<Present> space = present_at(path);
            if (!space) return space.error();
            if (!space->exists || (space->object && space->object->is_terminating()))
                plan_.caveats.push_back("the namespace " + go_quoted(name) +
                                        " is deleted or terminating; restore it with --namespace");
        }
        return {};
    }

    Result<void> check_controller_manager() {
        if (std::ranges::none_of(plan_.objects, recreates)) return {};
        const Result<std::optional<std::string>> holder = running_controller_manager();
        const bool is_known = holder && *holder, is_running = is_known && !(*holder)->empty();
        const auto ends_termination = [&](const Change& change) {
            return writes_resource(change, root_, namespaces) && change.current &&
                   is_terminating(change.current->value);
        };
        const bool may_be_running = is_running || !is_known;
        if (may_be_running && !included_.live && std::ranges::any_of(plan_.objects, ends_termination))
            return Error{
                Code::compare_failed,
                "the namespace is still terminating, and " +
                    (is_running ? "the controller manager " + **holder + " goes"
                                : "a controller manager may go") +
                    " on deleting its objects and volumes. Stop the controller managers now, and try again "
                    "once their Lease has expired, or with --include-live"};
        if (!holder) return holder.error();
        if (is_running)
            plan_.warnings.push_back("the controller manager " + **holder +
                                     " runs, so controllers may replace restored Pods and ReplicaSets");
        return {};
    }

    // Returns the holder of the Lease, or an empty text if that has stopped. A controller manager without
    // leader election has no Lease, so a missing one proves nothing, and the result is none.
    //
    // As in Kubernetes' own election, the Lease has expired once it has not changed for its duration. The
    // time in the Lease is of another machine's clock. The Lease is read as it is now, since the console
    // makes a plan again at an earlier revision.
    Result<std::optional<std::string>> running_controller_manager() {
        const Result<GetResult> read =
            client_.get(key_at(root_, {"leases", "kube-system", "kube-controller-manager"}));
        if (!read) return read.error();
        const std::optional<Object> lease =
            read->kvs.empty() ? std::nullopt : parse_object(read->kvs.front().value);
        if (!lease) return std::optional<std::string>{};
        const auto unchanged_for =
            std::chrono::floor<std::chrono::seconds>(times_.least_age_of(read->kvs.front().mod_revision));
        const bool has_expired =
            unchanged_for.count() > number_at(lease->root, {"spec", "leaseDurationSeconds"});
        return std::optional(has_expired ? "" : printable(text_at(lease->root, {"spec", "holderIdentity"})));
    }

    Client& client_;
    TimeLookup& times_;
    const std::string& root_;
    const Inclusions included_;
    RevertPlan& plan_;
};

}  // namespace

Result<void> check_objects(Client& client, TimeLookup& times, Inclusions included, RevertPlan& plan) {
    return Checks(client, times, included, plan).run();
}

}  // namespace kvbus::kvctl::kubernetes
