// Saves libzmq three system calls for each message that it sends. Owned by an I/O thread of libzmq.
//
// To send, libzmq registers for EPOLLOUT, writes, waits for that event, and unregisters. A socket nearly
// always has room, so the registration is *deferred*: the next wait reports the event without asking the
// kernel. The kernel learns only of the registrations that remain after that.
//
// Always: a descriptor that asks for EPOLLOUT gets the event once it is writable, and at most once before.
#pragma once

#include <sys/epoll.h>

namespace kvbus::bus {

// As epoll_ctl() and epoll_wait(), for a thread with one epoll instance.
int control_deferring_writes(int epoll, int operation, int descriptor, epoll_event event);
int wait_deferring_writes(int epoll, epoll_event* events, int events_max, int timeout_ms);

// The kernel's epoll_ctl().
int system_epoll_ctl(int epoll, int operation, int descriptor, const epoll_event* event);

}  // namespace kvbus::bus
