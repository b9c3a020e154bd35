// Checks the sender and the term of a message, and passes it to the part of the core that handles its kind.
#pragma once

#include "raft/state.h"

namespace kvbus::raft {

// Bad input is ignored, and counted in State::ignored.
void dispatch_message(State& state, NodeId from, const Message& message);

}  // namespace kvbus::raft
