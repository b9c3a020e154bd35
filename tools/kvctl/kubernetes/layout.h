// Where kube-apiserver stores objects, and how it deletes them. `root` is its --etcd-prefix, with a final
// slash. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

namespace kvbus::kvctl::kubernetes {

constexpr std::string_view usual_root = "/registry/";
constexpr std::string_view namespaces = "namespaces", services = "services/specs", nodes = "minions",
                           definitions = "apiextensions.k8s.io/customresourcedefinitions";
// Of the ConfigMap that the controller manager keeps in each namespace.
constexpr std::string_view root_certificate_name = "kube-root-ca.crt";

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
// Pods, Nodes, ReplicaSets and the like, whose writes are most of a cluster's, and rarely a user's.
[[nodiscard]] bool is_written_by_controllers(std::string_view resource);
// The prefixes of those two sets of resources.
[[nodiscard]] std::vector<std::string> bookkeeping_folders(std::string_view root);
[[nodiscard]] std::vector<std::string> controller_folders(std::string_view root);
// Namespaces and CustomResourceDefinitions, whose deletion takes their contents along.
[[nodiscard]] bool is_container(std::string_view resource);
// Whether the key is that of the Namespace, or of an object in it.
[[nodiscard]] bool is_part_of_namespace(std::string_view root, std::string_view key, std::string_view space);

// `versions` are those of one object's key, the oldest first.
// Returns the last revision that is part of a deletion, or none.
[[nodiscard]] Revision last_deletion(std::span<const WatchEvent> versions);
// Returns the first such revision after `after`, or none.
[[nodiscard]] Revision next_deletion(std::span<const WatchEvent> versions, Revision after);
// Returns the last revision up to `until` at which the object existed and was not terminating.
// Errors: key_not_found (the versions have none).
[[nodiscard]] Result<Revision> last_intact(std::span<const WatchEvent> versions, Revision until);

}  // namespace kvbus::kvctl::kubernetes
