// What one record says to a comparison of a transaction. Pure.
#pragma once

#include <kvbus/types.h>

#include "machine/command.h"

namespace kvbus::oracle {

// Of a key that is not there: a record in which everything is zero.
[[nodiscard]] bool holds_for(const machine::Compare& compare, const KeyValue& record, machine::Level level);

}  // namespace kvbus::oracle
