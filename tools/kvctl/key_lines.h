// Keys in a file, one JSON object a line: what export writes and import reads.
//
//     {"key":"YQ==","create_revision":2,"mod_revision":6,"version":5,"value":"MQ=="}
//     {"key_text":"a","create_revision":2,"mod_revision":6,"version":5,"value_text":"1"}
//
// Bytes are in base64 under "key" and "value", or as text, where they are UTF-8, under "key_text" and
// "value_text". "ttl_ms" is the time that a key has left, "lease_ttl_ms" the time that its "lease" was
// granted for. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

namespace kvbus::kvctl {

// With its newline.
[[nodiscard]] std::string key_line(const KeyValue& entry, bool text,
                                   std::chrono::milliseconds lease_ttl = {});

struct ImportedKey {
    std::string key;
    std::string value;
    LeaseId lease{};
    std::chrono::milliseconds ttl{}, lease_ttl{};
    bool may_be_text = false;  // it has base64, and no sign that a program wrote it
    bool lacks_value = false;  // which stands for an empty one
    std::vector<std::string> unknown_fields{};
};
[[nodiscard]] Result<ImportedKey> parse_key_line(std::string_view line);

}  // namespace kvbus::kvctl
