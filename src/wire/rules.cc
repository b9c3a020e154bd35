#include "wire/rules.h"

#include <algorithm>
#include <vector>

namespace kvbus::wire {

Error too_large(std::string_view field, std::size_t bytes, std::size_t bytes_max) {
    return {Code::too_large, std::string(field) + ": " + std::to_string(bytes) + " bytes, at most " +
                                 std::to_string(bytes_max)};
}

// Programs of other releases recognize this text.
constexpr std::string_view way_beyond_setting = "; for more, raise max-request-bytes on all nodes";

Error beyond_setting(std::string_view field, std::size_t bytes, std::size_t bytes_max) {
    return {Code::too_large, too_large(field, bytes, bytes_max).message.append(way_beyond_setting)};
}

bool is_beyond_setting(const Error& error) {
    return error.code == Code::too_large && error.message.ends_with(way_beyond_setting);
}

Error broken_rule(std::string_view field, std::string_view found, std::string_view rule, Code code) {
    return {code, std::string(field).append(": ").append(found).append(", must ").append(rule)};
}

std::string listed(std::span<const Kind> kinds, std::string_view conjunction) {
    std::vector<Kind> sorted(kinds.begin(), kinds.end());
    std::ranges::sort(sorted, {}, &Kind::number);
    std::string line;
    for (const Kind& kind : sorted) {
        if (kind.number == 0) continue;
        if (!line.empty()) line += &kind == &sorted.back() ? conjunction : ", ";
        line.append(std::to_string(kind.number)).append(" ").append(kind.name);
    }
    return line;
}

Error TimeToLive::error(const char* field, std::chrono::milliseconds ttl) {
    return broken_rule(field, std::to_string(ttl.count()),
                       "be from 0 to " + std::to_string(limits::ttl_ms_max));
}

void Checker::refuse(const char* complaint) {
    if (ok()) error_ = Error{Code::invalid_argument, complaint};
}

Error Checker::too_deep() {
    return {Code::too_large, "txn: more than " + std::to_string(limits::txn_depth_max) + " in each other"};
}

Error Checker::too_many_parts() const {
    return {Code::too_large, "txn: more than " + std::to_string(txn_parts_max_) +
                                 " comparisons and operations, nested ones included"};
}

// Keeps only the innermost path, since the reason would otherwise be cut off in a deep transaction.
void Checker::add_place(const char* list, std::size_t index) {
    if (error_->message.starts_with("...")) return;
    if (error_->message.size() > limits::message_bytes_max / 4)
        return static_cast<void>(error_->message.insert(0, "..."));
    error_->message = std::string(list) + "[" + std::to_string(index) + "]." + error_->message;
}

}  // namespace kvbus::wire
