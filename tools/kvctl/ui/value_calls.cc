// The calls that decode and compare values which the page already has. They do not reach the cluster.
#include "kvctl/ui/call.h"
#include "kvctl/values/difference.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t ui_parts_max = 300;

values::Decoded decoded_for(const UiCall& call, std::string_view bytes) {
    return call.decoder.decode(
        bytes, call.number("secrets") != 0 ? values::Secrets::shown : values::Secrets::hidden);
}

}  // namespace

UiReply ui_decode(const UiCall& call) {
    const std::string bytes = call.bytes("value");
    const values::Decoded value = decoded_for(call, bytes);
    if (value.title.empty()) return JsonObject();
    return JsonObject()
        .add("title", value.title)
        .add("note", value.note)
        .add("hidden", value.has_hidden_data ? 1 : 0)
        .add("text", value.text());
}

UiReply ui_diff(const UiCall& call) {
    const std::string old_bytes = call.bytes("before"), new_bytes = call.bytes("after");
    const values::Decoded before = decoded_for(call, old_bytes), after = decoded_for(call, new_bytes);
    const values::Difference found = values::difference(before, after, ui_parts_max);
    const auto part_json = [](const values::Difference::Part& part) {
        return JsonObject()
            .add("place", part.place)
            .add("before", part.before)
            .add("after", part.after)
            .text();
    };
    return JsonObject()
        .add("title", after.title)
        .add("note", after.note)
        .add("hidden", before.has_hidden_data || after.has_hidden_data ? 1 : 0)
        .add_raw("parts", json_array(found.parts, part_json))
        .add("omitted", found.omitted);
}

}  // namespace kvbus::kvctl
