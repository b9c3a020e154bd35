#include "kvctl/values/protobuf_tree.h"

#include <algorithm>
#include <iterator>

#include "bolt/etcd/protobuf.h"
#include "kvctl/text_forms.h"
#include "kvctl/values/json_conventions.h"

namespace kvbus::kvctl::values {
namespace {

using bolt::ProtobufField;

bool is_message(std::string_view bytes) {
    while (!bytes.empty()) {
        const auto field = bolt::take_field(bytes);
        if (!field || field->id == 0) return false;
    }
    return true;
}

bool fits_type(const ProtobufField& field, std::string_view type) {
    if (type.starts_with('.')) return field.has_bytes && is_message(field.bytes);
    return field.has_bytes == (type == "string" || type == "bytes");
}

std::string_view guessed_type(const ProtobufField& field) {
    if (!field.has_bytes) return "int64";
    const bool has_controls = std::ranges::any_of(field.bytes, [](unsigned char c) { return c < ' '; });
    if (has_controls && is_message(field.bytes)) return ".unknown";
    return is_utf8(field.bytes) ? "string" : "bytes";
}

Node map_of(std::vector<Node> entries) {
    Node map;
    for (Node& entry : entries) {
        const Node* key = entry.find("key");
        const auto value = std::ranges::find(entry.children, "value", &Node::name);
        map.children.push_back(value == entry.children.end() ? Node{Node::Type::string} : std::move(*value));
        map.children.back().name = key != nullptr ? key->text : "";
    }
    return map;
}

class MessageReader {
  public:
    explicit MessageReader(const Schema& schema) : schema_(schema) {}

    std::optional<Node> message(std::string_view type, std::string_view bytes, std::size_t depth) {
        if (depth >= depth_max) return std::nullopt;
        std::map<std::uint64_t, std::vector<ProtobufField>> by_number;
        while (const auto field = bolt::take_field(bytes)) {
            if (nodes_left_ == 0) return std::nullopt;
            --nodes_left_;
            by_number[field->id].push_back(*field);
        }
        Node object;
        for (const auto& [number, fields] : by_number) {
            const FieldType declared = declaration_of(type, fields);
            std::optional<Node> node = member(declared, fields, depth + 1);
            if (!node) return std::nullopt;
            node->name = json_name(declared.name);
            if (is_inline(declared) && node->type == Node::Type::object)
                std::ranges::move(node->children, std::back_inserter(object.children));
            else if (!is_omitted(*node) || is_map_entry(type))
                object.children.push_back(std::move(*node));
        }
        return object;
    }

  private:
    [[nodiscard]] bool is_map_entry(std::string_view type) const {
        const auto known = schema_.find(type);
        return known != schema_.end() && known->second.is_map_entry;
    }

    // The type is empty if it has to be guessed.
    [[nodiscard]] FieldType declaration_of(std::string_view type,
                                           const std::vector<ProtobufField>& fields) const {
        const std::uint64_t number = fields.front().id;
        if (const auto known = schema_.find(type);
            known != schema_.end() && known->second.fields.contains(number)) {
            const FieldType& declared = known->second.fields.at(number);
            if (std::ranges::all_of(fields, [&](const auto& each) { return fits_type(each, declared.type); }))
                return declared;
        }
        return {std::to_string(number), ""};
    }

    std::optional<Node> member(const FieldType& declared, const std::vector<ProtobufField>& fields,
                               std::size_t depth) {
        if (!declared.is_repeated && fields.size() == 1) return value(declared.type, fields.front(), depth);
        Node list{Node::Type::list};
        for (const ProtobufField& field : fields) {
            std::optional<Node> item = value(declared.type, field, depth + 1);
            if (!item) return std::nullopt;
            list.children.push_back(std::move(*item));
        }
        if (is_map_entry(declared.type)) return map_of(std::move(list.children));
        return list;
    }

    std::optional<Node> value(std::string_view type, const ProtobufField& field, std::size_t depth) {
        if (type.empty()) type = guessed_type(field);
        if (type == "string") return Node{Node::Type::string, std::string(field.bytes)};
        if (type == "bytes") return Node{Node::Type::string, base64(field.bytes)};
        if (type == "bool") return Node{Node::Type::literal, field.number != 0 ? "true" : "false"};
        if (type == "uint64") return Node{Node::Type::literal, std::to_string(field.number)};
        if (!field.has_bytes)
            return Node{Node::Type::literal, std::to_string(static_cast<std::int64_t>(field.number))};
        if (std::optional<Node> scalar = scalar_form(type, field.bytes)) return scalar;
        if (type.ends_with(".runtime.RawExtension") || type.ends_with(".meta.v1.FieldsV1"))
            if (auto json = tree_of_json(bolt::fields_in(field.bytes)->bytes[1], depth, nodes_left_))
                return json;
        std::optional<Node> object = message(type, field.bytes, depth);
        // ExtraValue only wraps a list, because a map cannot have lists as values.
        if (object && type.ends_with(".ExtraValue") && object->children.size() == 1) {
            object->children.front().name.clear();
            return std::move(object->children.front());
        }
        return object;
    }

    const Schema& schema_;
    std::size_t nodes_left_ = nodes_max;
};

}  // namespace

std::optional<Node> tree_of_protobuf(const Schema& schema, std::string_view type, std::string_view bytes) {
    return is_message(bytes) ? MessageReader(schema).message(type, bytes, 0) : std::nullopt;
}

}  // namespace kvbus::kvctl::values
