#include "kvctl/values/value_printer.h"

#include "kvctl/flags.h"
#include "kvctl/json_object.h"
#include "kvctl/values/difference.h"

namespace kvbus::kvctl::values {
namespace {

constexpr std::size_t summary_parts_max = 20, listed_parts_max = 10'000;

std::string indented(std::string_view lines) {
    std::string out;
    for (const char c : lines) {
        if (out.empty() || out.back() == '\n') out += "    ";
        out += c;
    }
    return out;
}

}  // namespace

void add_schemas_flag(CLI::App& app, std::string& path) {
    add_optional(app, "--schemas", path,
                 "A directory with Kubernetes' generated.proto files, or a descriptor set; by default "
                 "$KVCTL_SCHEMAS, or Debian's golang-k8s-api-dev");
}

void add_value_flags(CLI::App& app, ValueFlags& flags) {
    add_switch(app, "--decode", flags.decodes,
               "Show Kubernetes objects by field, and other values as text with escapes");
    add_switch(app, "--show-secrets", flags.shows_secrets, "Decode, and show the data of Kubernetes Secrets");
    add_schemas_flag(app, flags.schemas);
}

Result<Decoder> decoder_for(const std::string& schemas) {
    Decoder decoder(schemas);
    if (schemas.empty() || decoder.schema()) return decoder;
    return Error{Code::invalid_argument, "--schemas: " + decoder.schema().error().message};
}

Result<ValuePrinter> ValuePrinter::make(const ValueFlags& flags, const PrintOptions& print, bool has_json) {
    if (flags.any() && print.demanded && print.format != Format::simple &&
        !(has_json && is_json(print.format)))
        return Error{Code::invalid_argument,
                     has_json ? "--decode prints text or JSON lines; use -w simple, json or jsonl"
                              : "--decode prints text; leave out -w"};
    if (flags.any() && print.hex) write_warning("--hex has no effect with --decode");
    Result<Decoder> decoder = decoder_for(flags.schemas);
    if (!decoder) return decoder.error();
    return ValuePrinter(flags, print, std::move(*decoder));
}

bool ValuePrinter::should_decode(const KeyValue* record) {
    if (record == nullptr) return false;
    if (may_decode()) return flags_.any() || !decode(*record).title.empty();
    if (!print_.chosen && !print_.hex && record->value.starts_with(protobuf_magic))
        warn_once("there are Kubernetes objects; --decode shows their fields");
    return false;
}

std::string ValuePrinter::record(const KeyValue& kv) {
    const Decoded value = decode(kv);
    if (!is_json(print_.format)) return (print_.values_only ? "" : printable(kv.key) + "\n") + value.text();
    JsonObject line;
    line.put_bytes("key", kv.key, print_.text).add("mod_revision", kv.mod_revision.value);
    if (value.tree)
        line.add_raw("decoded", json_of(*value.tree));
    else
        line.add("shown", value.text());
    return line.add("note", value.note).text() + "\n";
}

std::string ValuePrinter::change(const KeyValue* before, const KeyValue* after) {
    if (before == nullptr && after == nullptr) return "";
    if (before == nullptr || after == nullptr) {
        const Decoded value = decode(before != nullptr ? *before : *after);
        return indented(flags_.any() ? value.text() : summary(value) + "\n");
    }
    const Decoded now = decode(*after);
    std::string lines = now.tree && !now.title.empty() ? now.title + "\n" : "";
    if (before->value == after->value) lines += "the value is the same\n";
    for (const std::string& line :
         difference_lines(decode(*before), now, flags_.any() ? listed_parts_max : summary_parts_max))
        lines += line + "\n";
    return indented(lines);
}

Decoded ValuePrinter::decode(const KeyValue& kv) {
    Decoded value = decoder_.decode(kv.value, flags_.shows_secrets ? Secrets::shown : Secrets::hidden);
    if (!value.note.empty()) warn_once(value.note);
    if (value.has_hidden_data) warn_once("the data of Secrets is hidden; --show-secrets shows it");
    return value;
}

void ValuePrinter::warn_once(const std::string& warning) {
    if (warnings_.insert(warning).second) write_warning(warning);
}

}  // namespace kvbus::kvctl::values
