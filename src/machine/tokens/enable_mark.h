// etcd ends all tokens when authentication is enabled, so a gateway's clients expect that too.
#pragma once

#include "machine/command.h"

namespace kvbus::machine {

// The record with this digest, which no token has, holds the time of the last enabling. It is never
// forgotten.
inline constexpr TokenDigest enable_mark{};

}  // namespace kvbus::machine
