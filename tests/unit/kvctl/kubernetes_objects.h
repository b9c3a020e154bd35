// Stored Kubernetes objects and plans for the tests of undo.
#pragma once

#include <algorithm>
#include <string>

#include "kvctl/kubernetes/object.h"
#include "kvctl/kubernetes/object_rules.h"
#include "kvctl/values/decoder.h"

namespace kvbus::kvctl::kubernetes {

inline std::string json_object(const std::string& kind, const std::string& metadata,
                               const std::string& rest = "", const std::string& version = "example.com/v1") {
    return R"({"apiVersion":")" + version + R"(","kind":")" + kind + R"(","metadata":{)" + metadata + "}" +
           (rest.empty() ? "" : ",") + rest + "}";
}

inline std::string cart(int generation, const std::string& spec, int observed) {
    return json_object("Cart", R"("uid":"c","generation":)" + std::to_string(generation),
                       R"("spec":{)" + spec + R"(},"status":{"seen":)" + std::to_string(observed) + "}");
}

// The length must be below 128.
inline std::string field(int number, const std::string& bytes) {
    return std::string{static_cast<char>(number << 3 | 2), static_cast<char>(bytes.size())} + bytes;
}
inline std::string number_field(int number, int value) {
    return {static_cast<char>(number << 3), static_cast<char>(value)};
}
inline std::string protobuf_object(const std::string& kind, int generation, const std::string& rest,
                                   const std::string& metadata = "") {
    return std::string(values::protobuf_magic) + field(1, field(1, "apps/v1") + field(2, kind)) +
           field(2, field(1, field(5, "u") + number_field(7, generation) + metadata) + rest) + field(3, "") +
           field(4, "");
}
inline std::string deployment(int generation, int replicas, const std::string& image,
                              const std::string& status) {
    return protobuf_object("Deployment", generation,
                           field(2, number_field(1, replicas) + field(3, image)) + field(3, status));
}

// `type` is the API version and the kind, as in "apps/v1 Deployment". The members of the metadata and of the
// object itself are JSON with single quotes.
inline std::string stored(const std::string& type, const std::string& metadata = "",
                          const std::string& rest = "", const std::string& uid = "u") {
    const std::size_t blank = type.find(' ');
    std::string json =
        json_object(type.substr(blank + 1), "'uid':'" + uid + (metadata.empty() ? "'" : "'," + metadata),
                    rest, type.substr(0, blank));
    std::ranges::replace(json, '\'', '"');
    return json;
}

inline Object parsed(const std::string& type, const std::string& metadata = "",
                     const std::string& rest = "") {
    return parse_object(stored(type, metadata, rest)).value();
}

inline std::string written_by(const std::string& manager) {
    return "'managedFields':[{'manager':'" + manager + "'}]";
}

inline const std::string any_cart = "example.com/v1 Cart",
                         terminating_mark = "'deletionTimestamp':'2026-03-10T12:00:00Z'",
                         plain_owner = "'ownerReferences':[{'uid':'o'}]",
                         controlling_owner = "'ownerReferences':[{'uid':'o','controller':true}]",
                         encrypted_value = "k8s:enc:aescbc:v1:key:";

// An empty value stands for a missing key.
inline std::optional<KeyValue> record(const std::string& key, const std::string& value) {
    if (value.empty()) return std::nullopt;
    return KeyValue{
        .key = "/r/" + key, .value = value, .create_revision = Revision{std::hash<std::string>{}(value)}};
}
inline Candidate candidate(const std::string& key, const std::string& present, const std::string& wanted) {
    return {{record(key, present), record(key, wanted)}};
}
inline RevertPlan planned(std::vector<Candidate> candidates, bool undoes_deletion = false,
                          ObjectRules rules = {}) {
    rules.root = "/r/";
    RevertPlan plan;
    for (Candidate& candidate : candidates)
        candidate.undoes_deletion = undoes_deletion;
    add_objects(plan, std::move(candidates), rules);
    return plan;
}

}  // namespace kvbus::kvctl::kubernetes
