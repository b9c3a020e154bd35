// Lets live connections pass those that have ended. Owned by an I/O thread of libzmq.
//
// libzmq serves connections in the order in which they became ready, and takes tens of microseconds to close
// one. When thousands of clients leave together, each request would wait for all of that. So hang_ups.cc
// takes the place of epoll_ctl() and epoll_wait(), and shows libzmq a few hang-ups at a time. The others are
// *postponed*: the kernel reports nothing of such a connection until its turn has come.
//
// Always: libzmq gets all bytes that came before a hang-up; connections are closed as fast as others are
// accepted, and some thousands a second faster. Connections between nodes are never postponed.
#pragma once

#include <cstddef>

namespace kvbus::bus {

constexpr std::size_t hang_ups_per_round = 16;  // at most, of one epoll_wait()

// For a client's connection that this thread has just accepted, and will add to its epoll instance.
void pace_hang_up_of(int descriptor);

}  // namespace kvbus::bus
