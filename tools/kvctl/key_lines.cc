#include "kvctl/key_lines.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/invalid_input.h"
#include "base/text.h"
#include "kvctl/json_object.h"
#include "kvctl/parse_text.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

using Json = nlohmann::json;

// Of "[…] parse error at line 1, column 9: syntax error while parsing value - unexpected end of input; last
// read: …" the place and the reason. What was read last may be any bytes.
Error not_json(const Json::parse_error& error) {
    std::string reason = error.what();
    reason = reason.substr(0, reason.find("; last read"));
    if (const auto dash = reason.find(" - "); dash != std::string::npos) reason = reason.substr(dash + 3);
    if (reason.find("an empty input") != std::string::npos) reason = "unexpected end of input";
    if (reason.find("UTF-8") != std::string::npos) reason += "; save the file as UTF-8";
    return invalid_input("it is no JSON: at byte " + std::to_string(error.byte) + ": " + reason);
}

// A name that is there twice leaves open which of the two counts.
Result<Json> read_object(std::string_view line) {
    std::vector<std::string> names;
    names.reserve(8);
    const auto see = [&](int depth, Json::parse_event_t event, Json& parsed) {
        if (depth == 1 && event == Json::parse_event_t::key) names.push_back(parsed.get<std::string>());
        return true;
    };
    try {
        Json object = Json::parse(line, see);
        if (!object.is_object()) return invalid_input("it is no JSON object: it does not stand in { }");
        if (names.size() == object.size()) return object;
        std::ranges::sort(names);
        return invalid_input(go_quoted(*std::ranges::adjacent_find(names)) + " is there twice");
    } catch (const Json::parse_error& error) {
        return not_json(error);
    } catch (const Json::out_of_range&) {
        return invalid_input("it has a number that is too large");
    }
}

// jq writes null for a field that is missing.
Json::const_iterator find_field(const Json& object, const std::string& name) {
    const auto field = object.find(name);
    return field != object.end() && field->is_null() ? object.end() : field;
}

// The bytes under this name, in whichever form; there must be just one.
Result<std::string> bytes_of(const Json& object, const std::string& name) {
    const auto encoded = find_field(object, name);
    const auto text = find_field(object, name + "_text");
    if (encoded == object.end() && text == object.end())
        return invalid_input("it has no \"" + name + "\" (base64) or \"" + name + "_text\"");
    if (encoded != object.end() && text != object.end())
        return invalid_input("it has both \"" + name + "\" and \"" + name + "_text\"; leave one out");
    const Json& field = encoded == object.end() ? *text : *encoded;
    if (!field.is_string()) return invalid_input("its " + name + " is no JSON string");
    if (encoded == object.end()) return field.get<std::string>();
    auto bytes = parse_base64(field.get_ref<const std::string&>());
    if (!bytes) return invalid_input("\"" + name + "\" is not base64; text goes under \"" + name + "_text\"");
    return std::move(*bytes);
}

std::vector<std::string> unknown_fields(const Json& object) {
    constexpr std::array<std::string_view, 11> known{
        "key",   "key_text", "value",        "value_text", "create_revision", "mod_revision", "version",
        "lease", "ttl_ms",   "lease_ttl_ms", "type"};
    std::vector<std::string> names;
    for (const auto& field : object.items())
        if (std::ranges::find(known, field.key()) == known.end()) names.push_back(field.key());
    return names;
}

bool is_about_expiry(std::string_view field) {
    const std::string name = lower_case(field);
    return name.starts_with("ttl") || name.ends_with("ttl") || name.starts_with("expir") ||
           name.starts_with("lease");
}

// 'consul kv export' writes the key as text, the value in base64, and "flags".
void translate_from_consul(Json& object) {
    if (!object.contains("flags") || !object.contains("key") || object.contains("key_text") ||
        object.contains("mod_revision"))
        return;
    object["key_text"] = std::move(object["key"]);
    object.erase("key");
    object["version"] = 1;  // the base64 is intended
    if (object["flags"] == 0) object.erase("flags");
}

// JSON of kvctl and etcdctl leaves an empty value out. A field of another name may be the value, misspelt.
bool has_empty_value(const Json& object) {
    if (find_field(object, "value") != object.end() || find_field(object, "value_text") != object.end())
        return false;
    if (!unknown_fields(object).empty()) return false;
    return object.contains("version") || object.contains("mod_revision") || object.contains("value") ||
           object.contains("value_text");
}

// 0 when it is missing. jq may write a large one as 7.5e+18, and etcd's gateway writes it as a string.
Result<std::uint64_t> number_of(const Json& object, const std::string& name, std::uint64_t max) {
    const auto field = find_field(object, name);
    if (field == object.end()) return std::uint64_t{0};
    std::optional<std::uint64_t> number;
    if (field->is_number_unsigned()) number = field->get<std::uint64_t>();
    if (field->is_string()) number = parse_decimal(field->get_ref<const std::string&>());
    if (field->is_number_float()) {
        const auto real = field->get<double>();
        if (real >= 0 && real < 0x1p64 && real == std::floor(real)) number = static_cast<std::uint64_t>(real);
    }
    if (number && *number <= max) return *number;
    return invalid_input(go_quoted(name) + " is no whole number from 0 to " + std::to_string(max));
}

}  // namespace

std::string key_line(const KeyValue& entry, bool text, std::chrono::milliseconds lease_ttl) {
    JsonObject object;
    object.put_bytes("key", entry.key, text);
    object.add("create_revision", entry.create_revision.value);
    object.add("mod_revision", entry.mod_revision.value);
    object.add("version", entry.version);
    object.put_bytes("value", entry.value, text);
    object.add("lease", entry.lease.value);
    object.add("lease_ttl_ms", lease_ttl);
    object.add("ttl_ms", entry.ttl);
    return object.text() + "\n";
}

Result<ImportedKey> parse_key_line(std::string_view line) {
    auto fields = read_object(line);
    if (!fields.ok()) return fields.error();
    translate_from_consul(*fields);
    std::vector<std::string> unknown = unknown_fields(*fields);
    if (const auto expiry = std::ranges::find_if(unknown, is_about_expiry); expiry != unknown.end())
        return invalid_input(
            go_quoted(*expiry) +
            R"( is no known field, and the key would never expire; a time to live is "ttl_ms")");
    auto key = bytes_of(*fields, "key");
    if (!key.ok()) return key.error();
    const bool is_empty = has_empty_value(*fields);
    if (fields->value("type", Json()) == "DELETE")
        return invalid_input("it tells of a removal, and import only puts keys; leave such lines out");
    auto value = is_empty ? Result<std::string>(std::string()) : bytes_of(*fields, "value");
    if (!value.ok()) return value.error();
    const auto lease = number_of(*fields, "lease", UINT64_MAX);
    const auto ttl = number_of(*fields, "ttl_ms", wire::limits::ttl_ms_max);
    const auto lease_ttl = number_of(*fields, "lease_ttl_ms", wire::limits::ttl_ms_max);
    for (const auto* number : {&lease, &ttl, &lease_ttl})
        if (!number->ok()) return number->error();
    if (key->empty() || key->size() > wire::limits::key_bytes_max)
        return invalid_input("its key has " + std::to_string(key->size()) + " bytes; it takes 1 to " +
                             std::to_string(wire::limits::key_bytes_max));
    if (value->size() > wire::limits::value_bytes_max)
        return invalid_input("its value has " + std::to_string(value->size()) + " bytes; it takes at most " +
                             std::to_string(wire::limits::value_bytes_max));
    if (*lease != 0 && *ttl != 0) return invalid_input(R"(it has both "lease" and "ttl_ms"; leave one out)");
    if (*lease == 0 && *lease_ttl != 0)
        return invalid_input(R"(it has "lease_ttl_ms" and no "lease"; a key's own time is "ttl_ms")");
    const bool has_base64 = fields->contains("key") || (fields->contains("value") && !value->empty());
    return ImportedKey{
        .key = std::move(*key),
        .value = std::move(*value),
        .lease = LeaseId{*lease},
        .ttl = std::chrono::milliseconds(*ttl),
        .lease_ttl = std::chrono::milliseconds(*lease_ttl),
        .may_be_text = has_base64 && !fields->contains("mod_revision") && !fields->contains("version"),
        .lacks_value = is_empty,
        .unknown_fields = std::move(unknown)};
}

}  // namespace kvbus::kvctl
