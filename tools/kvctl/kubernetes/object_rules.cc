#include "kvctl/kubernetes/object_rules.h"

#include <algorithm>
#include <variant>

#include "base/check.h"
#include "kvctl/kubernetes/actions/object_change.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/merge.h"
#include "kvctl/kubernetes/protobuf_fields.h"
#include "kvctl/kubernetes/write_order.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::kubernetes {
namespace {

struct Unchanged {};
struct Write {
    std::optional<std::string> value;  // None: the object is deleted.
    bool is_opaque = false;
};
struct Omit {
    Omission reason;
    std::string detail{};
};
using Verdict = std::variant<Unchanged, Write, Omit>;

std::optional<Object> object_in(const std::optional<KeyValue>& record) {
    return record ? parse_object(record->value) : std::nullopt;
}

bool holds_data(const Object& object) {
    return object.is_one_of({"PersistentVolumeClaim", "Secret", "ConfigMap", "ServiceAccount"});
}

// As the controller creates it, at once after its predecessor's deletion.
bool is_new_default_account(const Object& object) {
    const auto is_identity = [](const Node& member) {
        return member.name == "metadata" || member.name == "kind" || member.name == "apiVersion";
    };
    return object.type() == "ServiceAccount" && object.is_derived() &&
           std::ranges::all_of(object.root.children, is_identity) &&
           items_at(object.root, {"metadata", "labels"}).empty() &&
           items_at(object.root, {"metadata", "annotations"}).empty();
}

// An object with another owner instead has been adopted, and stays so.
bool lacks_owners_of(const Object& object, const Object& other) {
    const auto has_it_too = [&](const Node& owner) {
        return std::ranges::any_of(other.owner_references(), [&](const Node& each) {
            return each.string_at("uid") == owner.string_at("uid");
        });
    };
    return object.uid() == other.uid() &&
           object.owner_references().size() < other.owner_references().size() &&
           std::ranges::all_of(object.owner_references(), has_it_too);
}

// One object in a version that its definition lacks makes every list of the resource fail.
bool drops_stored_version(const Object& definition) {
    return definition.type() == "CustomResourceDefinition.apiextensions.k8s.io" &&
           !std::ranges::all_of(items_at(definition.root, {"status", "storedVersions"}),
                                [&](const Node& version) { return has_version(definition, version.text); });
}

// Compares three versions of an object: the present one, the wanted one from before the mistake, and the one
// that the mistake has left. Unless only some revisions are undone, the last is the present one.
class Judge {
  public:
    Judge(const Candidate& candidate, const ObjectRules& rules)
        : change_(candidate.change),
          mistake_record_(candidate.mistake.value_or(change_.current)),
          undoes_deletion_(candidate.undoes_deletion),
          rules_(rules),
          path_(path_of(rules.root, key_of(change_))) {}

    [[nodiscard]] const std::optional<Object>& wanted() const { return wanted_; }

    // The first rule that applies decides.
    [[nodiscard]] Verdict verdict() const {
        // The object is as wanted, or the mistake has not touched it.
        if (is_same_state(change_.current, change_.target) || is_same_state(mistake_record_, change_.target))
            return Unchanged{};
        // An old Lease would give a lock to a second holder.
        if (is_kept_by_kubernetes() && !rules_.included.live) return Omit{Omission::bookkeeping};
        if (has_lost_owners()) return Write{encode(with_owners(*present_, wanted_->owner_references()))};
        if (undoes_deletion_) return restoration();
        // The user asks for the old bytes, or no controller reads a generation of this object.
        if (rules_.included.raw || is_kept_by_kubernetes()) return old_bytes();
        if (change_.current.has_value() != mistake_record_.has_value())
            return after_later_creation_or_removal();
        if (!change_.current) return recreation();
        // The controller would write its own version again at once.
        if (is_left_to_controller()) {
            if (wanted_ && declare_the_same(*present_, *wanted_)) return Unchanged{};
            return Omit{Omission::managed};
        }
        const bool can_decode_all = present_ && mistake_ && (wanted_ || !change_.target);
        if (!can_decode_all) return opaque_change();
        return change_.target ? update() : deletion();
    }

  private:
    [[nodiscard]] bool is_kept_by_kubernetes() const {
        const std::optional<Object>& any = present_ ? present_ : wanted_;
        return (path_ && is_bookkeeping(path_->resource)) ||
               (any && any->is_one_of({"Lease.coordination.k8s.io", "Event", "Event.events.k8s.io",
                                       "RangeAllocation", "IPAddress.networking.k8s.io"}));
    }

    [[nodiscard]] bool is_back() const { return present_ && wanted_ && present_->uid() == wanted_->uid(); }

    // A deletion that orphans its dependents leaves them so, and an interrupted revert does.
    [[nodiscard]] bool has_lost_owners() const {
        if (!present_ || !wanted_ || present_->is_terminating() || !lacks_owners_of(*present_, *wanted_))
            return false;
        // Otherwise, the rules for a change apply first.
        return undoes_deletion_ || (!rules_.included.raw && declare_the_same(*present_, *wanted_));
    }

    [[nodiscard]] bool is_left_to_controller() const {
        if (!present_ || rules_.names_one_key) return false;
        // A deleted default ServiceAccount would only be created again.
        return present_->is_managed() || (!change_.target && present_->is_derived());
    }

    [[nodiscard]] Verdict after_later_creation_or_removal() const {
        // The mistake began a deletion, which Kubernetes has completed.
        if (!change_.current && change_.target && is_terminating(mistake_record_->value)) return recreation();
        // The mistake has replaced the object, and the user has deleted the replacement to make room.
        if (!change_.current && wanted_ && mistake_ && wanted_->uid() != mistake_->uid()) return recreation();
        // An earlier undo has brought the object back.
        if (is_back()) return Unchanged{};
        return Omit{Omission::conflict};
    }

    [[nodiscard]] Verdict old_bytes() const {
        if (!is_same_state(change_.current, mistake_record_)) return Omit{Omission::conflict};
        return Write{change_.target ? std::optional(change_.target->value) : std::nullopt};
    }

    [[nodiscard]] Verdict recreation() const {
        KV_CHECK(change_.target, "only an object that is wanted is created again");
        // An object that cannot be decoded can only get its old bytes.
        if (!wanted_) return Write{change_.target->value, is_stored_object(change_.target->value)};
        if (rules_.included.raw) return Write{change_.target->value};
        return Write{encode(recreated(*wanted_, present_ ? &*present_ : nullptr))};
    }

    // An object with its old uid is back already, as after an interrupted restore.
    [[nodiscard]] Verdict restoration() const {
        if (recreates(change_)) return recreation();
        if (is_back() || change_.current->create_revision == change_.target->create_revision)
            return Unchanged{};
        // The empty successor lacks the pull secrets and the uid that tokens name.
        if (present_ && is_new_default_account(*present_)) return recreation();
        // The API server creates its own Namespaces and its Service again.
        const bool is_of_api_server = present_ && wanted_ && main_manager_of(*present_) == "kube-apiserver" &&
                                      main_manager_of(*wanted_) == "kube-apiserver";
        const bool is_of_controller = present_ && present_->is_derived() && present_->is_managed();
        // Somebody has created the object again, and may rely on it by now.
        if (!is_of_api_server && !is_of_controller)
            return Omit{Omission::conflict,
                        "it was created again. To get the old object, delete the new one with kubectl, and "
                        "revert again"};
        // A controller has made an equivalent object.
        if (!rules_.included.raw) return Omit{Omission::managed};
        return recreation();
    }

    // Secrets and ConfigMaps have neither a status nor a generation, so their old bytes are their old
    // manifest.
    [[nodiscard]] Verdict opaque_change() const {
        if (!path_ || (path_->resource != "secrets" && path_->resource != "configmaps"))
            return Omit{Omission::unsafe,
                        "it is encrypted, or stored in a format that kvctl cannot change, so its status and "
                        "generation would go back too. Apply the old manifest with kubectl"};
        Verdict verdict = old_bytes();
        if (auto* write = std::get_if<Write>(&verdict)) write->is_opaque = true;
        return verdict;
    }

    [[nodiscard]] Verdict deletion() const {
        KV_CHECK(present_ && mistake_ && !change_.target, "a deletion is judged on decoded objects");
        if (present_->is_terminating()) return Unchanged{};
        // The object has become the work of somebody else.
        if (present_->uid() != mistake_->uid() || !declare_the_same(*present_, *mistake_))
            return Omit{Omission::conflict};
        if (!items_at(present_->root, {"metadata", "finalizers"}).empty() ||
            present_->is_one_of(
                {"Namespace", "Pod", "Node", "CustomResourceDefinition.apiextensions.k8s.io"}))
            return Omit{Omission::unsafe,
                        "Kubernetes has to clean up before it is deleted. Delete it with kubectl"};
        return Write{};
    }

    [[nodiscard]] Verdict update() const {
        KV_CHECK(present_ && mistake_ && wanted_, "an update merges three decoded objects");
        if (present_->is_terminating() && !wanted_->is_terminating()) {
            if (present_->type() != "Namespace") return recreation();
            // The namespace's contents have to come back with it.
            return Omit{Omission::unsafe, "it is terminating. Restore it with --namespace"};
        }
        if (declare_the_same(*mistake_, *wanted_) || declare_the_same(*present_, *wanted_))
            return Unchanged{};
        if (const char* why = refusal_of_update()) return Omit{Omission::unsafe, why};
        const std::optional<Object> result = without_change(*present_, *mistake_, *wanted_);
        if (!result) return Omit{Omission::conflict};
        if (declare_the_same(*result, *present_)) return Unchanged{};
        if (drops_stored_version(*result))
            return Omit{Omission::unsafe, "objects may be stored in a version that the old definition lacks"};
        return Write{encode(*result)};
    }

    [[nodiscard]] const char* refusal_of_update() const {
        if (present_->envelope_head != wanted_->envelope_head ||
            present_->envelope_head != mistake_->envelope_head ||
            present_->root.string_at("apiVersion") != wanted_->root.string_at("apiVersion"))
            return "its old value is stored in another version or format. Apply the old manifest with "
                   "kubectl";
        // Labels and annotations may change on any object.
        if (!differ_in_spec(*mistake_, *wanted_)) return nullptr;
        if (!present_->envelope_head.empty() && !is_known_type(present_->type()) &&
            present_->root.find("#3") != nullptr)
            return "kvctl does not know whether this kind has a status. Apply the old manifest with kubectl";
        if (present_->is_one_of({"Pod", "PersistentVolumeClaim", "PersistentVolume", "Node", "Job.batch",
                                 "Namespace", "VolumeAttachment.storage.k8s.io"}))
            return "Kubernetes itself writes parts of its spec, and most of it must not change. Use kubectl";
        if (!is_back() && present_->root.find("spec") != nullptr)
            return "it was deleted and created again, and may differ in fields that must not change. "
                   "Delete it with kubectl, and revert again";
        return nullptr;
    }

    const Change& change_;
    const std::optional<KeyValue> mistake_record_;
    const bool undoes_deletion_;
    const ObjectRules& rules_;
    const std::optional<ObjectPath> path_;
    const std::optional<Object> present_ = object_in(change_.current), mistake_ = object_in(mistake_record_),
                                wanted_ = object_in(change_.target);
};

PlannedObject::Stage stage_of(const PlannedObject& object, const std::optional<Object>& wanted,
                              std::string_view resource) {
    using enum PlannedObject::Stage;
    if (!object.change.target) return resource == services ? deleted_service : deleted;
    if (is_container(resource)) return container;
    if (!wanted) return opaque;
    if (!object.is_recreated || !holds_data(*wanted)) return other;
    return wanted->type() == "ServiceAccount" ? account : data;
}

// The restore of a deletion also completes the history of rollouts and Jobs, which no controller replaces.
bool is_replaceable(const Object& object, bool undoes_deletion, const ObjectRules& rules) {
    if (rules.names_one_key || rules.included.raw || !object.is_derived()) return false;
    return !undoes_deletion || object.is_one_of({"Pod", "EndpointSlice.discovery.k8s.io"});
}

}  // namespace

bool is_object(const Change& change) {
    return (change.current && is_stored_object(change.current->value)) ||
           (change.target && is_stored_object(change.target->value));
}

bool recreates(const Change& change) {
    return !change.current || is_terminating(change.current->value);
}

void add_objects(RevertPlan& plan, std::vector<Candidate> candidates, const ObjectRules& rules) {
    std::vector<PlannedObject> objects;
    std::vector<std::string> opaque_keys;
    for (Candidate& candidate : candidates) {
        const Judge judge(candidate, rules);
        Verdict verdict = judge.verdict();
        if (auto* omit = std::get_if<Omit>(&verdict))
            plan.omit(omit->reason, std::move(candidate.change), std::move(omit->detail));
        auto* write = std::get_if<Write>(&verdict);
        if (write == nullptr) continue;
        PlannedObject& object = objects.emplace_back(PlannedObject{std::move(candidate.change)});
        const std::optional<ObjectPath> path = path_of(rules.root, key_of(object.change));
        object.is_recreated = recreates(object.change);
        object.stage = stage_of(object, judge.wanted(), path ? path->resource : "");
        const bool has_no_status = path && (path->resource == "secrets" || path->resource == "configmaps");
        if (write->is_opaque && (object.change.current || !has_no_status))
            opaque_keys.push_back(key_of(object.change));
        if (write->value) {
            KV_CHECK(object.change.target, "a value is written only for an object that is wanted");
            object.change.target->value = std::move(*write->value);
            object.change.target->ttl = {};  // Kubernetes sets no TTL, even if the history leaves that open.
            object.change.target->lease = {};
        }
        if (const std::optional<Object>& wanted = judge.wanted()) {
            object.uid = wanted->uid();
            object.owners = wanted->owner_uids();
            object.is_replaceable = is_replaceable(*wanted, candidate.undoes_deletion, rules);
        }
    }
    add_in_order(plan, std::move(objects));
    if (!opaque_keys.empty())
        plan.warnings.push_back(
            "kvctl cannot read " + keys_text(opaque_keys.size()) + ", such as " +
            go_quoted(opaque_keys.front()) +
            ", because of encryption or the storage format. Such objects get their old bytes, "
            "with their old owners, finalizers and generation");
}

std::string without_owners(const std::string& value) {
    std::optional<Object> object = parse_object(value);
    return object ? encode(with_owners(std::move(*object), {})) : value;
}

std::optional<Change> replanned(const Change& planned, const std::optional<KeyValue>& present) {
    Change nothing{present, present};
    if (is_same_state(present, planned.target)) return nothing;
    const std::optional<Object> now = object_in(present), before = object_in(planned.current),
                                after = object_in(planned.target);
    if (!planned.target) {
        // A deletion still applies only to the same object with the same manifest.
        if (!now || !before) return std::nullopt;
        if (now->uid() != before->uid() || !declare_the_same(*now, *before)) return std::nullopt;
        return Change{present, std::nullopt};
    }
    if (recreates(planned)) {
        // The name is free, or its holder is about to go, or is only an empty default.
        if (!present || (now && (now->is_terminating() || is_new_default_account(*now))))
            return Change{present, planned.target};
        if (!now || !after) return std::nullopt;
        // The object is back already, or a controller has made an equivalent one.
        if (now->uid() == after->uid() || now->is_derived()) return nothing;
        return std::nullopt;
    }
    // An update is merged anew, which needs the same object in the same format.
    if (!now || !before || !after) return std::nullopt;
    if (now->uid() != before->uid() || now->envelope_head != before->envelope_head) return std::nullopt;
    const std::optional<Object> result = lacks_owners_of(*before, *after)
                                             ? with_owners(*now, after->owner_references())
                                             : without_change(*now, *before, *after);
    if (!result) return std::nullopt;
    Change change{present, planned.target};
    change.target->value = encode(*result);
    return change;
}

}  // namespace kvbus::kvctl::kubernetes
