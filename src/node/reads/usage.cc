#include "node/reads/usage.h"

#include <algorithm>

namespace kvbus::node {

UsagePart usage_of(const machine::Machine& machine, const wire::UsageRequest& request,
                   std::uint64_t values_max) {
    constexpr std::size_t names_bytes_max = 1 << 20;
    machine::OwnedSpan span = machine::OwnedSpan::of_prefix(request.prefix);
    span.key = std::max(span.key, request.from);
    const std::uint64_t visited_before = machine.keys_visited();
    std::size_t names_bytes = 0;
    bool is_full = false;
    UsagePart part;
    machine.visit_usage(span.view(), [&](const machine::KeyUsage& usage) {
        if (is_full) {
            part.next = usage.key;
            return false;
        }
        const std::size_t separator =
            usage.key.find(static_cast<char>(request.separator), request.prefix.size());
        const std::string_view prefix =
            separator == std::string_view::npos ? usage.key : usage.key.substr(0, separator + 1);
        if (part.prefixes.empty() || part.prefixes.back().prefix != prefix) {
            part.prefixes.push_back({std::string(prefix)});
            names_bytes += prefix.size();
        }
        PrefixUsage& sum = part.prefixes.back();
        sum.keys += usage.bytes > 0 ? 1 : 0;
        sum.bytes += usage.bytes;
        sum.history_bytes += usage.history_bytes;
        is_full = machine.keys_visited() - visited_before >= values_max || names_bytes >= names_bytes_max;
        return true;
    });
    return part;
}

}  // namespace kvbus::node
