// Where kube-apiserver stores objects, and how it deletes them. `root` is its --etcd-prefix, with a final
// slash. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <kvbus/error.h>
#include <kvbus/types.h>

namespace kvbus::kvctl::kubernetes {

constexpr std::string_view usual_root = "/registry/";
constexpr std::string_view namespaces = "namespaces", services = "services/specs",
                           definitions = "apiextensions.k8s.io/customresourcedefinitions";

// The views point into the key.
struct ObjectPath {
    std::string_view resource;  // "pods", "services/specs", "example.com/carts"
    std::string_view space;     // The namespace; empty for an object outside namespaces.
    std::string_view name;
};
[[nodiscard]] std::optional<ObjectPath> path_of(std::string_view root, std::string_view key);
[[nodiscard]] std::string key_at(std::string_view root, const ObjectPath& path);

// The name of a custom resource's definition: "carts.example.com" for "example.com/carts"; else empty.
[[nodiscard]] std::string definition_of(std::string_view resource);
// Leases, Events, and the API server's allocations of addresses and ports.
[[nodiscard]] bool is_bookkeeping(std::string_view resource);

// These take the versions of one object's key, the oldest first.
// Returns the last revision that is part of a deletion, or none.
[[nodiscard]] Revision last_deletion(std::span<const WatchEvent> versions);
// Returns the last revision up to `until` at which the object existed and was not terminating.
// Errors: key_not_found (the versions have none).
[[nodiscard]] Result<Revision> last_intact(std::span<const WatchEvent> versions, Revision until);

}  // namespace kvbus::kvctl::kubernetes
