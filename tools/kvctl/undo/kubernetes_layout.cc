#include "kvctl/undo/kubernetes_layout.h"

#include <algorithm>

#include "kvctl/values/decoder.h"

namespace kvbus::kvctl {
namespace {

// The metadata needs no schema.
values::Decoded decode_metadata(std::string_view value) {
    return values::Decoder(values::Schema{}).decode(value);
}

bool is_part_of_deletion(const WatchEvent& version) {
    return !version.is_put || is_terminating(version.kv.value);
}

}  // namespace

// A key is RESOURCE/NAMESPACE/NAME, or RESOURCE/NAME outside namespaces. RESOURCE has two parts for
// services/specs, services/endpoints, and a custom resource's GROUP/PLURAL, whose group always has a dot.
std::optional<std::string> KubernetesNamespace::folder_of(std::string_view key) const {
    if (!key.starts_with(root)) return std::nullopt;
    const std::string_view path = key.substr(root.size()), first = path.substr(0, path.find('/'));
    const bool has_two_parts = first == "services" || first.find('.') != std::string_view::npos;
    if (first == "events" || std::ranges::count(path, '/') != (has_two_parts ? 3 : 2)) return std::nullopt;
    const std::string_view folder = key.substr(0, key.rfind('/') + 1);
    return folder.ends_with('/' + name + '/') ? std::optional(std::string(folder)) : std::nullopt;
}

bool is_terminating(std::string_view value) {
    const values::Decoded object = decode_metadata(value);
    const values::Node* metadata = object.tree ? object.tree->find("metadata") : nullptr;
    return metadata != nullptr && !metadata->string_at("deletionTimestamp").empty();
}

Revision last_deletion(std::span<const WatchEvent> versions) {
    const auto found = std::find_if(versions.rbegin(), versions.rend(), is_part_of_deletion);
    return found == versions.rend() ? Revision{} : found->kv.mod_revision;
}

Result<Revision> last_intact(std::span<const WatchEvent> versions, Revision until) {
    Revision intact = until;
    for (std::size_t index = versions.size(); index-- > 0;) {
        const KeyValue& record = versions[index].kv;
        if (record.mod_revision > until) continue;
        if (is_part_of_deletion(versions[index])) {
            intact = Revision{record.mod_revision.value - 1};
            continue;
        }
        if (intact == until || !decode_metadata(record.value).is_encrypted) return intact;
        return Error{
            Code::invalid_argument,
            "it is encrypted, so the start of its deletion is unknown. Give 'kvctl revert' an earlier "
            "state with --rev or --at"};
    }
    return Error{Code::key_not_found,
                 "the history has no state of it from before a deletion. Check the name; if the history is "
                 "compacted, give 'kvctl revert' an earlier backup with --from FILE"};
}

}  // namespace kvbus::kvctl
