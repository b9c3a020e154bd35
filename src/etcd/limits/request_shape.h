// Counts the parts of an encoded request without decoding it. A part of two bytes can take a hundred times as
// much memory once it is decoded, so the limit on a message's size is not enough. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "etcd/rpc/codec.h"
#include "wire/limits.h"

namespace kvbus::etcd {

constexpr std::size_t request_elements_max = 16'384;  // All repeated fields count together.
constexpr std::size_t fields_per_element_max = 16;    // No operation has more.
constexpr std::size_t request_fields_max = fields_per_element_max * request_elements_max;
constexpr std::size_t json_txn_depth_max = 49;  // libprotobuf parses at most 100 nested objects.
// Each transaction nests two messages. The margin lets one that is too deep get etcd's error.
constexpr int message_depth_max = 4 * wire::limits::txn_depth_max;
static_assert(request_elements_max == wire::limits::usual_txn_parts);

// Each check returns an error if the input must not be decoded as the type of `request`. A transaction may
// have `txn_parts_max` elements.
[[nodiscard]] std::optional<Status> check_binary_shape(std::string_view bytes, const Message& request,
                                                       std::size_t txn_parts_max = request_elements_max);
[[nodiscard]] std::optional<Status> check_json_shape(std::string_view text, const Message& request,
                                                     std::size_t txn_parts_max = request_elements_max);

}  // namespace kvbus::etcd
