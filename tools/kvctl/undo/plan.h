// What a revert will write, and the rules for the keys that it leaves out. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kvctl/key_range.h"
#include "kvctl/lease_lookup.h"
#include "kvctl/revision_diff.h"

namespace kvbus::kvctl {

enum class Omission : std::uint8_t {
    conflict,  // The key was changed again after what is being undone.
    live,      // A running program owns the key, by a lease or a TTL.
    released,  // The key was deleted although its lease lives, as by an unlock.
    expired,   // The lease or TTL of the old value has ended.
};

struct Inclusions {
    bool live = false;     // also covers the released keys
    bool expired = false;  // they become permanent
};

// In a change, `before` is the key as it is, and `after` as it is to be. Changes are in key order.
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
    std::map<Omission, std::vector<Change>> omitted{};  // no list is empty
};

[[nodiscard]] const std::string& key_of(const Change& change);
[[nodiscard]] bool has_ttl(const KeyValue& record);
// Whether both are missing, or have the same value and expire in the same way.
[[nodiscard]] bool is_same_state(const std::optional<KeyValue>& one, const std::optional<KeyValue>& other);

// Moves the changes that leases and TTLs rule out to `omitted`.
void spare_ephemeral_keys(RevertPlan& plan, const LeaseTimes& live_leases, Inclusions included);

// For example: 2 keys whose lease or TTL has ended
[[nodiscard]] std::string omission_text(Omission reason, std::size_t count);
// Describes the changes that may make a key permanent although nobody has asked for that, or that will not
// last.
[[nodiscard]] std::vector<std::string> plan_warnings(const RevertPlan& plan);
[[nodiscard]] std::string keys_text(std::size_t count);

}  // namespace kvbus::kvctl
