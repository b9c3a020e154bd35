#include "kvctl/kubernetes/planned_objects.h"

#include <algorithm>

namespace kvbus::kvctl::kubernetes {

std::optional<ObjectPath> written_path(const Change& change, const std::string& root) {
    return change.target ? path_of(root, key_of(change)) : std::nullopt;
}

bool writes_resource(const Change& change, const std::string& root, std::string_view resource) {
    const std::optional<ObjectPath> path = written_path(change, root);
    return path && path->resource == resource;
}

std::optional<Object> written_object(const Change& change, const std::string& root,
                                     std::string_view resource) {
    return writes_resource(change, root, resource) ? parse_object(change.target->value) : std::nullopt;
}

Result<void> visit_present(Client& client, const RevertPlan& plan, std::string_view resource,
                           const std::function<bool(const KeyValue&)>& visit) {
    const std::string folder = key_at(plan.root, {resource, "", ""});
    const Result<Header> scanned =
        client.scan(folder, {.range_end = prefix_end(folder), .revision = plan.base},
                    [&](std::vector<KeyValue>& page) { return std::ranges::all_of(page, visit); });
    if (!scanned) return scanned.error();
    return {};
}

}  // namespace kvbus::kvctl::kubernetes
