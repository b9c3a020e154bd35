// How kube-apiserver stores a namespace, and its deletion. `root` is its --etcd-prefix, with a final slash.
// Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <kvbus/error.h>
#include <kvbus/types.h>

namespace kvbus::kvctl {

struct KubernetesNamespace {
    std::string root, name;

    [[nodiscard]] std::string key() const { return root + "namespaces/" + name; }
    // For the key of an object in this namespace, returns the key without the object's name. Events do not
    // count.
    [[nodiscard]] std::optional<std::string> folder_of(std::string_view key) const;
};

// Whether the object has a deletionTimestamp.
[[nodiscard]] bool is_terminating(std::string_view value);

// These take the versions of a namespace's own key, the oldest first.
// Returns the last revision that is part of a deletion, or none.
[[nodiscard]] Revision last_deletion(std::span<const WatchEvent> versions);
// Returns the last revision up to `until` at which the namespace existed and was not terminating.
// Errors: key_not_found (the versions have none), invalid_argument (they are encrypted).
[[nodiscard]] Result<Revision> last_intact(std::span<const WatchEvent> versions, Revision until);

}  // namespace kvbus::kvctl
