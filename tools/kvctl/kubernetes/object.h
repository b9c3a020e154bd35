// A stored Kubernetes object as a tree that can be changed and stored again without loss. Pure; the bytes are
// not trusted.
//
// A JSON object has all its names. Of protobuf, only the fields that undo reads have names
// (protobuf_fields.h). The others are leaves named "#NUMBER" with their encoded bytes, so no schema is
// needed.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kvctl/values/tree.h"

namespace kvbus::kvctl::kubernetes {

using values::Node;
using FieldPath = std::initializer_list<std::string_view>;

[[nodiscard]] const Node* find(const Node& node, FieldPath path);
// The next three return an empty result if the field is missing.
[[nodiscard]] std::string text_at(const Node& node, FieldPath path);  // Also of a number.
[[nodiscard]] std::int64_t number_at(const Node& node, FieldPath path);
[[nodiscard]] const std::vector<Node>& items_at(const Node& node, FieldPath path);

// Replaces, adds or, with null, removes a member of an object.
void set_member(Node& object, std::string_view name, const Node* value);

// Does nothing if the field is missing.
void remove_field(Node& node, FieldPath path);

struct Object {
    std::string kind, group;  // The core group is empty.
    Node root;
    std::string envelope_head{}, envelope_tail{};  // The bytes around a protobuf object; empty for JSON.

    // "Service", "Deployment.apps"
    [[nodiscard]] std::string type() const { return group.empty() ? kind : kind + "." + group; }
    [[nodiscard]] std::string uid() const { return text_at(root, {"metadata", "uid"}); }
    [[nodiscard]] bool is_terminating() const;
    [[nodiscard]] const std::vector<Node>& owner_references() const {
        return items_at(root, {"metadata", "ownerReferences"});
    }
    // The uids of the references, and for a token that of its ServiceAccount, with which it is deleted too.
    [[nodiscard]] std::vector<std::string> owner_uids() const;
    [[nodiscard]] bool has_controller() const;
    // Takes results of type().
    [[nodiscard]] bool is_one_of(std::initializer_list<std::string_view> types) const;
    // A controller creates the object again from other objects.
    [[nodiscard]] bool is_derived() const;
    // A controller also keeps the object up to date.
    [[nodiscard]] bool is_managed() const;
};

// Whether a CustomResourceDefinition has that version.
[[nodiscard]] bool has_version(const Object& definition, std::string_view version);

// The field manager that has made the change, or nothing if the objects do not prove which one it was.
[[nodiscard]] std::string manager_of_change(const Object& before, const Object& after);

// Returns none for a value that is no object, or is encrypted, YAML, CBOR or damaged.
[[nodiscard]] std::optional<Object> parse_object(std::string_view value);
[[nodiscard]] std::string encode(const Object& object);

// Whether kube-apiserver has stored the value, in any form.
[[nodiscard]] bool is_stored_object(std::string_view value);
[[nodiscard]] bool is_terminating(std::string_view value);
// "aescbc:v1:key1", or "kms:v2:PROVIDER:KEY_ID", for an encrypted value, and otherwise nothing.
[[nodiscard]] std::string encryption_key_of(std::string_view value);

}  // namespace kvbus::kvctl::kubernetes
