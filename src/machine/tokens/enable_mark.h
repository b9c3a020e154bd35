// etcd ends all tokens when authentication is enabled, so a gateway's clients expect that too.
#pragma once

#include "machine/command.h"

namespace kvbus::machine {

// A digest that belongs to no token. Its record has the time of the last enabling, and is never evicted.
inline constexpr TokenDigest enable_mark{};

}  // namespace kvbus::machine
