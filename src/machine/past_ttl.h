// The negative values of KeyValue::ttl, for a record that has been replaced or deleted since.
#pragma once

#include <chrono>

namespace kvbus::machine {

// The node cannot tell whether the record had a TTL.
constexpr std::chrono::milliseconds ttl_unknown{-1};
// The record had a TTL. The history does not keep its length.
constexpr std::chrono::milliseconds ttl_ended{-2};

}  // namespace kvbus::machine
