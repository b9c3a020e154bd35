// Lets requests overtake mass disconnects. Owned by an I/O thread of libzmq.
//
// libzmq serves connections in the order in which they became ready, and takes tens of microseconds to close
// one. When thousands of clients left together, a put waited 11 times as long as it does with pacing.
// hang_ups.cc overrides epoll_ctl() and epoll_wait(), and shows libzmq a few hang-ups at a time. The others
// are *postponed*: the kernel reports no events for them until they are released.
//
// Invariant: libzmq gets all bytes that came before a hang-up; connections are closed as fast as others are
// accepted, and some thousands a second faster. Connections between nodes are never postponed.
#pragma once

#include <cstddef>

namespace kvbus::bus {

constexpr std::size_t hang_ups_per_round = 16;  // One epoll_wait() reports at most this many.

// Call it for a client connection that this thread has accepted, before adding it to the epoll instance.
void pace_hang_up_of(int descriptor);

}  // namespace kvbus::bus
