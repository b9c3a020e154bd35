#include "kvctl/values/json_conventions.h"

#include <algorithm>

#include "bolt/etcd/protobuf.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::values {

std::string json_name(const std::string& field) {
    constexpr std::pair<std::string_view, const char*> renamed[] = {{"aPIGroup", "apiGroup"},
                                                                    {"uID", "uid"},
                                                                    {"Expression", "expression"},
                                                                    {"Name", "name"},
                                                                    {"Webhooks", "webhooks"}};
    for (const auto& [stored, shown] : renamed)
        if (field == stored) return shown;
    return field;
}

bool is_inline(const FieldType& field) {
    constexpr std::string_view names[] = {
        "deviceConfiguration",  "ephemeralContainerCommon", "handler", "ingressRuleValue",
        "localObjectReference", "persistentVolumeSource",   "rule",    "ruleWithOperations",
        "volumeSource"};
    return field.type.starts_with(".k8s.io.api.") && std::ranges::find(names, field.name) != std::end(names);
}

bool is_omitted(const Node& member) {
    if (member.type == Node::Type::literal) return member.text == "null";
    // An empty storage class differs from an unset one, which means the default class.
    return member.type == Node::Type::string && member.text.empty() && member.name != "storageClassName";
}

std::optional<Node> scalar_form(std::string_view type, std::string_view message) {
    const auto fields = bolt::fields_in(message);
    if (!fields) return std::nullopt;
    const auto& [numbers, bytes] = *fields;
    if (type.ends_with(".resource.Quantity")) return Node{Node::Type::string, std::string(bytes[1])};
    if (type.ends_with(".intstr.IntOrString"))
        return numbers[1] == 0
                   ? Node{Node::Type::literal, std::to_string(static_cast<std::int64_t>(numbers[2]))}
                   : Node{Node::Type::string, std::string(bytes[3])};
    const bool has_microseconds = type.ends_with(".meta.v1.MicroTime");
    if (!has_microseconds && !type.ends_with(".meta.v1.Time")) return std::nullopt;
    if (message.empty()) return Node{Node::Type::literal, "null"};
    constexpr std::uint64_t year_10000 = 253'402'300'800;
    const std::uint64_t seconds = numbers[1], nanoseconds = numbers[2];
    if (seconds >= year_10000 || nanoseconds >= 1'000'000'000) return std::nullopt;
    std::string time = utc_text(std::chrono::seconds{seconds});
    if (has_microseconds) {
        time.back() = '.';
        time += std::to_string(1'000'000 + nanoseconds / 1000).substr(1) + "Z";
    }
    return Node{Node::Type::string, time};
}

}  // namespace kvbus::kvctl::values
