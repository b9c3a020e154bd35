#include "kvctl/kubernetes/object.h"

#include <algorithm>
#include <charconv>

#include "base/text.h"
#include "bolt/etcd/protobuf.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/protobuf_fields.h"
#include "kvctl/values/decoder.h"

namespace kvbus::kvctl::kubernetes {
namespace {

using Fields = std::span<const ProtobufField>;
using Form = ProtobufField::Form;

constexpr std::uint64_t type_meta_field = 1, object_field = 2, map_key_field = 1, map_value_field = 2;

std::int64_t integer_in(std::string_view text) {
    std::int64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

// Returns the last member if that has the name, since the values of a repeated field follow each other.
Node& last_or_new(Node& message, const std::string& name, Node::Type type) {
    if (message.children.empty() || message.children.back().name != name)
        message.children.push_back({type, "", name});
    return message.children.back();
}

std::optional<Node> parse_message(Fields known, std::string_view bytes);

std::optional<Node> parse_value(const ProtobufField& declared, const bolt::ProtobufField& field) {
    if (field.has_bytes == (declared.form == Form::number)) return std::nullopt;
    if (declared.form == Form::number)
        return Node{Node::Type::literal, std::to_string(static_cast<std::int64_t>(field.number))};
    if (declared.form == Form::bytes) return Node{Node::Type::string, std::string(field.bytes)};
    if (declared.form == Form::message) return parse_message(declared.fields, field.bytes);
    const auto entry = bolt::fields_in(field.bytes);
    if (!entry) return std::nullopt;
    return Node{Node::Type::string, std::string(entry->bytes[map_value_field]),
                std::string(entry->bytes[map_key_field])};
}

std::optional<Node> parse_message(Fields known, std::string_view bytes) {
    Node message;
    for (std::uint64_t last_number = 1; !bytes.empty();) {
        const std::string_view before = bytes;
        const auto field = bolt::take_field(bytes);
        if (!field || field->id < std::exchange(last_number, field->id)) return std::nullopt;
        const auto declared = std::ranges::find(known, field->id, &ProtobufField::number);
        if (declared == known.end()) {
            last_or_new(message, "#" + std::to_string(field->id), Node::Type::string).text +=
                before.substr(0, before.size() - bytes.size());
            continue;
        }
        std::optional<Node> value = parse_value(*declared, *field);
        if (!value) return std::nullopt;
        const std::string name(declared->name);
        if (declared->form == Form::map || declared->is_repeated) {
            last_or_new(message, name, declared->is_repeated ? Node::Type::list : Node::Type::object)
                .children.push_back(std::move(*value));
        } else {
            value->name = name;
            last_or_new(message, name, value->type) = std::move(*value);
        }
    }
    return message;
}

std::string encode_message(Fields known, const Node& message);

void append_value(std::string& out, const ProtobufField& declared, const Node& value) {
    if (declared.form == Form::number) {
        bolt::append_varint(out, declared.number << 3);
        return bolt::append_varint(out, static_cast<std::uint64_t>(integer_in(value.text)));
    }
    if (declared.form == Form::bytes) return bolt::append_bytes_field(out, declared.number, value.text);
    if (declared.form == Form::message)
        return bolt::append_bytes_field(out, declared.number, encode_message(declared.fields, value));
    std::string entry;
    bolt::append_bytes_field(entry, map_key_field, value.name);
    bolt::append_bytes_field(entry, map_value_field, value.text);
    bolt::append_bytes_field(out, declared.number, entry);
}

// Like Kubernetes, this writes fields in the order of their numbers, and maps in the order of their keys.
std::string encode_message(Fields known, const Node& message) {
    std::vector<std::pair<std::uint64_t, std::string>> encoded;
    for (const Node& member : message.children) {
        const auto declared = std::ranges::find(known, member.name, &ProtobufField::name);
        if (declared == known.end()) {
            encoded.emplace_back(integer_in(std::string_view(member.name).substr(1)), member.text);
            continue;
        }
        std::vector<const Node*> values;
        if (declared->form != Form::map && !declared->is_repeated)
            values.push_back(&member);
        else
            std::ranges::transform(member.children, std::back_inserter(values),
                                   [](const Node& each) { return &each; });
        if (declared->form == Form::map) std::ranges::sort(values, {}, &Node::name);
        std::string& out = encoded.emplace_back(declared->number, "").second;
        for (const Node* value : values)
            append_value(out, *declared, *value);
    }
    std::ranges::sort(encoded);
    return joined_by(encoded, "", [](const auto& field) { return std::string_view(field.second); });
}

std::string group_of(std::string_view api_version) {
    const std::size_t slash = api_version.find('/');
    return slash == api_version.npos ? "" : std::string(api_version.substr(0, slash));
}

std::optional<Object> parse_envelope(std::string_view value) {
    std::string_view rest = value.substr(values::protobuf_magic.size());
    const auto type_meta = bolt::take_field(rest);
    const std::string_view head = value.substr(0, value.size() - rest.size());
    const auto body = bolt::take_field(rest);
    if (!type_meta || type_meta->id != type_meta_field || !body || body->id != object_field)
        return std::nullopt;
    const auto names = bolt::fields_in(type_meta->bytes);
    if (!names || names->bytes[2].empty()) return std::nullopt;
    Object object{
        std::string(names->bytes[2]), group_of(names->bytes[1]), {}, std::string(head), std::string(rest)};
    std::optional<Node> root = parse_message(fields_of(object.type()), body->bytes);
    if (!root) return std::nullopt;
    object.root = std::move(*root);
    return object;
}

// A manifest that somebody has stored lacks the uid.
bool resembles_json_object(std::string_view value) {
    return value.starts_with('{') && value.find(R"("apiVersion")") != value.npos &&
           value.find(R"("uid")") != value.npos;
}

bool is_of_status(const Node& manager) {
    return manager.string_at("subresource") == "status";
}

std::optional<Object> parse_tree(std::string_view value) {
    if (value.starts_with(values::protobuf_magic)) return parse_envelope(value);
    if (!value.starts_with('{') || value.find(R"("metadata")") == value.npos) return std::nullopt;
    std::size_t nodes_left = values::nodes_max;
    std::optional<Node> root = values::tree_of_json(value, 0, nodes_left);
    if (!root) return std::nullopt;
    return Object{root->string_at("kind"), group_of(root->string_at("apiVersion")), std::move(*root)};
}

}  // namespace

const Node* find(const Node& node, FieldPath path) {
    const Node* found = &node;
    for (const std::string_view name : path)
        if (found != nullptr) found = found->find(name);
    return found;
}

std::string text_at(const Node& node, FieldPath path) {
    const Node* found = find(node, path);
    return found == nullptr || (found->type == Node::Type::literal && found->text == "null") ? ""
                                                                                             : found->text;
}

std::int64_t number_at(const Node& node, FieldPath path) {
    return integer_in(text_at(node, path));
}

const std::vector<Node>& items_at(const Node& node, FieldPath path) {
    static const std::vector<Node> none;
    const Node* found = find(node, path);
    return found != nullptr ? found->children : none;
}

void set_member(Node& object, std::string_view name, const Node* value) {
    auto member = std::ranges::find(object.children, name, &Node::name);
    if (value == nullptr) {
        if (member != object.children.end()) object.children.erase(member);
        return;
    }
    Node copy = *value;
    copy.name = name;
    if (member == object.children.end()) return object.children.push_back(std::move(copy));
    *member = std::move(copy);
}

void remove_field(Node& node, FieldPath path) {
    Node* parent = &node;
    for (const std::string_view name : std::span(path).first(path.size() - 1)) {
        const auto member = std::ranges::find(parent->children, name, &Node::name);
        if (member == parent->children.end()) return;
        parent = &*member;
    }
    set_member(*parent, *std::rbegin(path), nullptr);
}

bool Object::is_terminating() const {
    return !text_at(root, {"metadata", "deletionTimestamp"}).empty();
}

std::vector<std::string> Object::owner_uids() const {
    std::vector<std::string> uids;
    for (const Node& owner : owner_references())
        uids.push_back(owner.string_at("uid"));
    const std::string account =
        text_at(root, {"metadata", "annotations", "kubernetes.io/service-account.uid"});
    if (type() == "Secret" && !account.empty()) uids.push_back(account);
    return uids;
}

bool Object::has_controller() const {
    return std::ranges::any_of(owner_references(), [](const Node& owner) {
        return text_at(owner, {"controller"}) == "true" || number_at(owner, {"controller"}) != 0;
    });
}

bool Object::is_one_of(std::initializer_list<std::string_view> types) const {
    return std::ranges::count(types, type()) > 0;
}

bool Object::is_derived() const {
    const std::string name = text_at(root, {"metadata", "name"});
    if (type() == "ServiceAccount") return name == "default";
    if (type() == "ConfigMap") return name == root_certificate_name;
    if (type() == "APIService.apiregistration.k8s.io")
        return find(root, {"metadata", "labels", "kube-aggregator.kubernetes.io/automanaged"}) != nullptr;
    if (type() == "Endpoints")
        return find(root, {"metadata", "labels", "endpoints.kubernetes.io/managed-by"}) != nullptr ||
               find(root, {"metadata", "annotations", "endpoints.kubernetes.io/last-change-trigger-time"}) !=
                   nullptr;
    return has_controller() && is_one_of({"Pod", "ReplicaSet.apps", "ControllerRevision.apps", "Job.batch",
                                          "EndpointSlice.discovery.k8s.io"});
}

// The default ServiceAccount is created by a controller, and then changed only by users.
bool Object::is_managed() const {
    return has_controller() || (is_derived() && type() != "ServiceAccount");
}

bool has_version(const Object& definition, std::string_view version) {
    return text_at(definition.root, {"spec", "version"}) == version ||
           std::ranges::any_of(items_at(definition.root, {"spec", "versions"}),
                               [&](const Node& each) { return each.string_at("name") == version; });
}

// A time is seconds in protobuf, and in JSON a text that sorts correctly.
// A write that only removes fields adds no time, and an undo brings back older times.
std::string manager_of_change(const Object& before, const Object& after) {
    const auto time_of = [](const Node& manager) {
        return std::pair(number_at(manager, {"time", "seconds"}), manager.string_at("time"));
    };
    const Node* latest = nullptr;
    std::string name;
    for (const Object* object : {&before, &after}) {
        for (const Node& manager : items_at(object->root, {"metadata", "managedFields"})) {
            if (is_of_status(manager) || (latest != nullptr && time_of(manager) <= time_of(*latest)))
                continue;
            latest = &manager;
            if (object != &before) name = manager.string_at("manager");
        }
    }
    return name;
}

std::optional<Object> parse_object(std::string_view value) {
    std::optional<Object> object = parse_tree(value);
    const bool is_other_json =
        object && object->envelope_head.empty() && (object->kind.empty() || object->uid().empty());
    return is_other_json ? std::nullopt : std::move(object);
}

std::string encode(const Object& object) {
    if (object.envelope_head.empty()) return values::json_of(object.root) + "\n";
    std::string out = object.envelope_head;
    bolt::append_bytes_field(out, object_field, encode_message(fields_of(object.type()), object.root));
    return out + object.envelope_tail;
}

// JSON that is too large or too deep for a tree is recognized by the way in which kube-apiserver begins it.
bool is_stored_object(std::string_view value) {
    const auto has = [&](std::string_view text) { return value.find(text) != value.npos; };
    if (value.starts_with(values::protobuf_magic) || value.starts_with(values::encryption_magic)) return true;
    if (value.starts_with(values::cbor_magic)) return has("apiVersion");
    if (!resembles_json_object(value)) return has("apiVersion: ") && has("\nkind: ") && has("\n  uid: ");
    return parse_object(value) || (has(R"("metadata":{)") && has(R"("creationTimestamp":")"));
}

bool is_terminating(std::string_view value) {
    // A search for the name is much faster than decoding JSON.
    if (value.starts_with('{') && value.find("deletionTimestamp") == value.npos) return false;
    const std::optional<Object> object = parse_tree(value);
    return object && object->is_terminating();
}

// The value begins with k8s:enc:PROVIDER:VERSION:KEY:.
std::string encryption_key_of(std::string_view value) {
    constexpr std::size_t name_bytes_max = 400;
    if (!value.starts_with(values::encryption_magic)) return {};
    const std::string_view head = value.substr(values::encryption_magic.size(), name_bytes_max);
    std::size_t end = 0;
    for (int part = 0; part < 3 && end != head.npos; ++part)
        end = head.find(':', end + 1);
    if (end == head.npos) return std::string(head.substr(0, head.find(':')));
    std::string key(head.substr(0, end));
    // With KMS v2, KEY names the provider, which a rotation keeps. The id of the key follows in clear, as a
    // field of the message EncryptedObject.
    constexpr std::uint64_t key_id_field = 2;
    if (!key.starts_with("kms:v2:")) return key;
    const auto fields = bolt::fields_in(value.substr(values::encryption_magic.size() + end + 1));
    return fields ? key + ":" + std::string(fields->bytes[key_id_field].substr(0, name_bytes_max)) : key;
}

}  // namespace kvbus::kvctl::kubernetes
