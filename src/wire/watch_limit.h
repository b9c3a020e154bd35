// What nodes, clients and kvetcd agree on about the limits on watches. Constants and pure functions.
#pragma once

#include <cstddef>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus::wire {

// A watch whose key and range end have at most this size is still admitted when longer ones fill the limit.
constexpr std::size_t short_watch_bytes = 256;

// Nodes of all releases send this text, which alone distinguishes the refusal from a brief overload.
constexpr std::string_view watch_limit_message =
    "the node has too many watches waiting; try again later, or another node";

[[nodiscard]] inline bool is_watch_limit(const Error& error) {
    return error.code == Code::overloaded && error.message.starts_with(watch_limit_message);
}

}  // namespace kvbus::wire
