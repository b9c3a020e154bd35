// Marks the refusal of a write that has waited in vain, or would. Unlike other `overloaded` errors, it says
// that another try with the same deadline would only add to the overload.
#pragma once

#include <string_view>

#include <kvbus/error.h>

namespace kvbus::wire {

constexpr std::string_view shed_write_message =
    "the cluster has more writes than it can finish in time; nothing was applied; write less, or try again "
    "later";

[[nodiscard]] inline bool is_shed_write(const Error& error) {
    return error.code == Code::overloaded && error.message == shed_write_message;
}

}  // namespace kvbus::wire
