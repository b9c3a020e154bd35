// Counts the parts of an encoded request without decoding it. A part of two bytes can take a hundred times as
// much memory once it is decoded, so the limit on a message's size is not enough. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "etcd/rpc/codec.h"
#include "wire/limits.h"

namespace kvbus::etcd {

constexpr std::size_t request_elements_max = 16'384;                   // All repeated fields count together.
constexpr std::size_t request_fields_max = 16 * request_elements_max;  // No operation has over 16 fields.
constexpr std::size_t json_txn_depth_max = 49;  // libprotobuf parses at most 100 nested objects.
// Each transaction nests two messages. The margin lets one that is too deep get etcd's error.
constexpr int message_depth_max = 4 * wire::limits::txn_depth_max;
static_assert(request_elements_max == wire::limits::txn_parts_max);

// These return an error if the input must not be decoded as the type of `request`.
[[nodiscard]] std::optional<Status> check_binary_shape(std::string_view bytes, const Message& request);
[[nodiscard]] std::optional<Status> check_json_shape(std::string_view text, const Message& request);

}  // namespace kvbus::etcd
