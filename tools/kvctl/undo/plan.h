// What a revert will write, and the rules for the keys that it leaves out. Pure.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kvctl/key_range.h"
#include "kvctl/lease_lookup.h"
#include "kvctl/revision_diff.h"

namespace kvbus::kvctl {

enum class Omission : std::uint8_t {
    conflict,         // The key was changed again after what is being undone.
    live,             // A running program owns the key, by a lease or a TTL.
    released,         // The key was deleted although its lease lives, as by an unlock.
    expired,          // The lease or TTL of the old value has ended.
    unrecorded,       // The history on disk leaves the key out.
    bookkeeping,      // A Lease, an Event, or an allocation of the API server.
    managed,          // A controller creates or updates the object by itself.
    unsafe,           // The result might differ from what applying the old manifest gives.
    retired_key,      // The API server may no longer have the key that encrypts the old value, or read plain
                      // values.
    retired_version,  // The definition of a custom resource no longer has the old value's version.
    ownerless,        // The garbage collector would delete the object again.
    taken,            // Another object has the address, port or disk.
};
// Such keys stop a revert, unless the user lets it go on without them.
[[nodiscard]] bool is_blocking(Omission reason);
// Such keys are left out of every revert of a Kubernetes cluster, so they deserve no warning.
[[nodiscard]] bool is_routine(Omission reason);

struct Inclusions {
    bool live = false;     // also covers the released keys, and Kubernetes' bookkeeping
    bool expired = false;  // such keys become permanent
    bool raw = false;      // Kubernetes objects get their old bytes, also managed and unsafe ones
    bool retired_keys = false;
};

// An action in a Kubernetes cluster that the plan does not undo, although it may belong to the mistake.
struct NearbyAction {
    // The closest first.
    enum class Relation : std::uint8_t {
        same_action,  // The plan undoes a part of it, and the text names the rest.
        // The action has emptied a namespace that the plan restores, or may be the rest of the command.
        probably_same_mistake,
        same_time,
    };

    Revision id;
    std::string text;
    Relation relation;

    [[nodiscard]] bool is_related() const { return relation != Relation::same_time; }
};

// In a change, `current` is the key as it is, and `target` as it is to be. Changes are in key order.
struct RevertPlan {
    // No key of this range may be written or deleted before the plan is applied.
    struct Guard {
        KeyRange range;
        std::uint64_t keys = 0;  // at `base`
    };

    Revision base;                 // the revision at which the present keys were read
    Revision target;               // the revision at which the old values were read
    std::optional<Guard> guard{};  // none: only the keys of `changes` must stay as they are
    std::vector<Change> changes{};
    // Kubernetes objects, which are written after those, each in a revision of its own
    // (kubernetes/write_order.h).
    std::vector<Change> objects{};
    std::set<std::string> written_before_owners{};  // Keys whose owner references follow in a second write.
    std::string root{};                             // The API server's prefix for those.
    std::map<Omission, std::vector<Change>> omitted{};  // no list is empty
    std::map<std::string, std::string> reasons{};       // Details for some omitted keys.
    std::vector<std::string> warnings{};
    std::vector<std::string> caveats{};  // Warnings that something will not be as it was.
    std::vector<Revision> actions{};     // The ids of those that the plan undoes, wholly or in part.
    std::vector<NearbyAction> nearby{};

    [[nodiscard]] std::size_t size() const { return changes.size() + objects.size(); }
    [[nodiscard]] bool is_blocked() const;
    [[nodiscard]] bool leaves_out_objects() const;  // Other than those of routine omissions.
    void omit(Omission reason, Change change, std::string detail = {});
    // `why` returns the detail for an object that is to be omitted, or nothing. Returns whether any was.
    bool omit_objects_if(Omission reason, const std::function<std::string(const Change&)>& why);
};

[[nodiscard]] bool has_ttl(const KeyValue& record);
// Whether both are missing, or have the same value and expire in the same way.
[[nodiscard]] bool is_same_state(const std::optional<KeyValue>& one, const std::optional<KeyValue>& other);

// Moves the changes that leases and TTLs rule out to `omitted`.
void spare_ephemeral_keys(RevertPlan& plan, const LeaseTimes& live_leases, Inclusions included);

// For example: 2 keys whose lease or TTL has ended
[[nodiscard]] std::string omission_text(Omission reason, std::size_t count);
// Adds to the plan's own warnings the changes that may make a key permanent although nobody has asked for
// that, or that will not last.
[[nodiscard]] std::vector<std::string> plan_warnings(const RevertPlan& plan);
[[nodiscard]] std::string keys_text(std::size_t count);

}  // namespace kvbus::kvctl
