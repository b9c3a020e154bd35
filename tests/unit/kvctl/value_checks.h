// A small schema in the style of Kubernetes, and what must hold for any two values. The fuzzer uses it too.
#pragma once

#include "base/check.h"
#include "kvctl/text_forms.h"
#include "kvctl/values/difference.h"

namespace kvbus::kvctl::values {

constexpr std::string_view sample_proto = R"(/* A comment; */ syntax = "proto2";
package k8s.io.apimachinery.pkg.apis.meta.v1;
message ObjectMeta { optional string name = 1; map<string, string> annotations = 12; repeated bytes managedFields = 17; }
package k8s.io.api.core.v1;
option go_package = "a//b;";
message Secret { optional k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta metadata = 1; map<string, bytes> data = 2; }
message Toy {  // }
  optional .k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta metadata = 1;
  optional int32 count = 2 [deprecated = true];
  repeated Toy parts = 3;
  optional string label = 4;
  optional .a.meta.v1.MicroTime made = 5;
  repeated .a.intstr.IntOrString ports = 6;
  optional Toy handler = 7;
  optional .a.runtime.RawExtension extra = 8;
  optional bool isNew = 9;
})";

inline void check_any_values(const Decoder& decoder, std::string_view one, std::string_view other) {
    const Decoded before = decoder.decode(one), after = decoder.decode(other);
    const std::string text = after.text();
    KV_CHECK(printable_lines(text) == text);
    std::vector<std::string> lines = difference_lines(before, after, 5);
    KV_CHECK(lines.empty() == (one == other) && lines.size() <= 6);
    lines.insert(lines.end(), {summary(after), after.note, after.tree ? json_of(*after.tree) : ""});
    for (const std::string& line : lines)
        KV_CHECK(printable(line) == line);
}

}  // namespace kvbus::kvctl::values
