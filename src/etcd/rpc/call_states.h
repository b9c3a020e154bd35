// The four states of a Call advance independently, since a stream receives and sends at once. Plain data.
#pragma once

#include <cstdint>

#include "base/check.h"

namespace kvbus::etcd {

template <class State>
void transition(State& state, State from, State to) {
    KV_CHECK(state == from, "a call or watch stream changes its state out of order");
    state = to;
}

enum class CallerState : std::uint8_t {
    anonymous,        // The caller has no token, or is not identified yet.
    user,             // The nodes check the caller's token, or the member finds the certificate's user.
    root,             // A separate kvetcd has found that the certificate's user has the role root.
    rechecking_root,  // The caller is root, and a node is being asked whether that still holds.
};

enum class BodyState : std::uint8_t {
    arriving,  // The client may send more.
    complete,  // The client has sent everything, but messages may still wait in the buffer.
    consumed,  // The end of the body has been processed.
};

// The state of the call's next request.
enum class DispatchState : std::uint8_t {
    idle,            // It has not asked for admission yet.
    authenticating,  // It waits until a node has identified or authorized the caller.
    queued,          // It waits in exactly one Admission.
    admitted,        // It may run. A stream of requests returns to `idle` with each one.
};

enum class ResponseState : std::uint8_t {
    pending,    // Responder::begin() has not been called. A whole response needs no such call.
    streaming,  // The head is sent, and messages may follow.
    ended,      // The status is sent, or the client is gone. This state is final.
};

}  // namespace kvbus::etcd
