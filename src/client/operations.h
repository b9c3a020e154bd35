// Turns the operations of the interface into those of the state machine, which view the arguments. Pure.
#pragma once

#include <string_view>

#include <kvbus/operations.h>

#include "machine/command.h"

namespace kvbus::client {

[[nodiscard]] machine::Put put_of(std::string_view key, std::string_view value, const PutOptions& options);
[[nodiscard]] machine::Delete remove_of(std::string_view key, const RemoveOptions& options);
[[nodiscard]] machine::RangeQuery query_of(std::string_view key, const GetOptions& options);
[[nodiscard]] machine::Txn txn_of(const Txn& txn);

}  // namespace kvbus::client
