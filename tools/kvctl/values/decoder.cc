#include "kvctl/values/decoder.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "bolt/etcd/protobuf.h"
#include "kvctl/text_forms.h"
#include "kvctl/values/built_in_schema.h"
#include "kvctl/values/protobuf_tree.h"

namespace kvbus::kvctl::values {
namespace {

constexpr std::size_t title_bytes_max = 400;

Result<Schema> find_schema(const std::string& path) {
    if (!path.empty()) return read_schema(path);
    if (const char* variable = std::getenv("KVCTL_SCHEMAS"); variable != nullptr && *variable != '\0')
        return read_schema(variable);
    const std::string debian = "/usr/share/gocode/src/k8s.io";
    if (std::error_code ignored; std::filesystem::exists(debian + "/api", ignored))
        return read_schema(debian);
    return Error{Code::invalid_argument,
                 "there are no schemas; install golang-k8s-api-dev (from Debian 13 on), or set KVCTL_SCHEMAS "
                 "to a directory with k8s.io/api and k8s.io/apimachinery. kvctl's manual has a command that "
                 "downloads them"};
}

// A package is named after the first label of its group: rbac.authorization.k8s.io/v1 is k8s.io.api.rbac.v1.
Result<std::string> message_of_kind(const Schema& schema, const std::string& api_version,
                                    const std::string& kind) {
    if (!schema.contains(".k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta"))
        return Error{Code::invalid_argument, "the schemas lack k8s.io/apimachinery"};
    const std::size_t slash = api_version.find('/');
    std::string group = slash == std::string::npos ? "core" : api_version.substr(0, slash);
    if (group == "internal.apiserver.k8s.io") group = "apiserverinternal";
    const bool is_built_in = group.ends_with(".k8s.io") || group.find('.') == std::string::npos;
    const std::string suffix = std::string(".") + group.substr(0, group.find('.')) + "." +
                               api_version.substr(slash + 1) + "." + kind;
    for (const auto& [name, message] : schema)
        if (name.ends_with(suffix) && name.starts_with(".k8s.io.") == is_built_in) return name;
    return Error{Code::invalid_argument,
                 "the schemas lack " + (api_version + " " + kind).substr(0, title_bytes_max)};
}

std::string title_of(const Node& object) {
    std::string title = object.string_at("kind");
    if (const Node* metadata = object.find("metadata");
        metadata != nullptr && !metadata->string_at("name").empty()) {
        const std::string space = metadata->string_at("namespace");
        title += (space.empty() ? " " : " " + space + "/") + metadata->string_at("name");
    }
    return printable(title.substr(0, title_bytes_max));
}

void hide(Node& node) {
    node = {Node::Type::hidden, json_of(node), node.name};
}

// Annotations are hidden too, because `kubectl apply` and other tools copy the data into them.
void hide_secret(Node& object) {
    constexpr std::string_view harmless[] = {"apiVersion", "kind", "type", "immutable"};
    for (Node& member : object.children) {
        if (member.name == "metadata") {
            for (Node& each : member.children) {
                if (each.name == "annotations") std::ranges::for_each(each.children, hide);
                if (each.name == "12") hide(each);  // Field 12: annotations that are damaged.
            }
        } else if (member.name == "data" && member.type == Node::Type::object) {
            std::ranges::for_each(member.children, hide);
        } else if (std::ranges::find(harmless, member.name) == std::end(harmless)) {
            hide(member);
        }
    }
}

Decoded decoded_object(std::string_view bytes, Node object, Secrets secrets) {
    for (Node& member : object.children)
        if (member.name == "metadata")
            std::erase_if(member.children, [](const Node& each) { return each.name == "managedFields"; });
    Decoded decoded{.bytes = bytes,
                    .title = title_of(object),
                    .has_hidden_data = secrets == Secrets::hidden && object.string_at("kind") == "Secret"};
    if (decoded.has_hidden_data) hide_secret(object);
    decoded.tree = std::move(object);
    return decoded;
}

// The envelope has the API version and the kind in field 1, and the object in field 2.
Decoded decode_envelope(std::string_view bytes, const Result<Schema>& schema, Secrets secrets) {
    std::string_view rest = bytes.substr(protobuf_magic.size());
    const auto first = bolt::take_field(rest);
    const auto names = bolt::fields_in(first && first->id == 1 ? first->bytes : "");
    if (!names || names->bytes[2].empty()) return {bytes};
    const std::string api_version(names->bytes[1]), kind(names->bytes[2]);
    const Result<std::string> type = schema ? message_of_kind(*schema, api_version, kind) : schema.error();
    std::optional<Node> object;
    if (const auto body = bolt::fields_in(rest); body && !rest.empty())
        object = type ? tree_of_protobuf(*schema, *type, body->bytes[2])
                      : tree_of_protobuf(built_in_schema(), built_in_message_of(api_version, kind),
                                         body->bytes[2]);
    if (!object)
        return {.bytes = bytes,
                .title = printable(kind.substr(0, title_bytes_max)),
                .note = "a Kubernetes object is damaged, or too large to decode",
                .has_hidden_data = secrets == Secrets::hidden && kind == "Secret"};
    object->children.insert(object->children.begin(), {{Node::Type::string, api_version, "apiVersion"},
                                                       {Node::Type::string, kind, "kind"}});
    Decoded decoded = decoded_object(bytes, std::move(*object), secrets);
    if (!type) decoded.note = "fields are shown by number: " + printable(type.error().message);
    return decoded;
}

// The value begins with k8s:enc:PROVIDER:VERSION:KEY:.
std::string encryption_title(std::string_view bytes) {
    const std::string_view head = bytes.substr(encryption_magic.size(), title_bytes_max);
    std::size_t end = 0;
    for (int part = 0; part < 3 && end != std::string_view::npos; ++part)
        end = head.find(':', end + 1);
    const std::string title = "encrypted by the API server";
    return end == std::string_view::npos ? title : title + " with " + printable(head.substr(0, end));
}

// kube-apiserver can also store YAML and CBOR, which are not decoded. JSON may be too large for a tree.
bool is_undecoded_secret(std::string_view bytes) {
    const auto has = [&](std::string_view text) { return bytes.find(text) != std::string_view::npos; };
    if (bytes.starts_with(cbor_magic)) return has("DkindFSecret") || has("dkindfSecret");
    if (bytes.starts_with('{')) return has(R"("kind":"Secret")");
    return (bytes.starts_with("kind: Secret\n") || has("\nkind: Secret\n")) && has("apiVersion: v1\n");
}

}  // namespace

std::string Decoded::text() const {
    if (tree && !title.empty()) return yaml_of(*tree);
    if (is_encrypted) return "(" + title + ", " + size_text(bytes.size()) + ")\n";
    if (has_hidden_data) return "(hidden)\n";
    return printable_lines(bytes) + (bytes.ends_with('\n') ? "" : "\n");
}

Decoder::Decoder(std::string path)
    : schema_(std::async(std::launch::deferred, find_schema, std::move(path))) {}

Decoder::Decoder(Schema schema) {
    std::promise<Result<Schema>> given;
    given.set_value(std::move(schema));
    schema_ = given.get_future();
}

Decoded Decoder::decode(std::string_view bytes, Secrets secrets) const {
    if (bytes.starts_with(protobuf_magic)) return decode_envelope(bytes, schema(), secrets);
    if (bytes.starts_with(encryption_magic))
        return {.bytes = bytes, .title = encryption_title(bytes), .is_encrypted = true};
    std::size_t nodes_left = nodes_max;
    std::optional<Node> json = tree_of_json(bytes, 0, nodes_left);
    if (json && !json->string_at("apiVersion").empty() && !json->string_at("kind").empty())
        return decoded_object(bytes, std::move(*json), secrets);
    if (!json && secrets == Secrets::hidden && is_undecoded_secret(bytes))
        return {.bytes = bytes, .title = "Secret", .has_hidden_data = true};
    return {bytes, std::move(json)};
}

}  // namespace kvbus::kvctl::values
