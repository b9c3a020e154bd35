// Saves libzmq three system calls for each message that it sends. Owned by an I/O thread of libzmq.
//
// To send, libzmq registers for EPOLLOUT, writes, waits for that event, and unregisters, which cost 9 % more
// CPU with 1,000 clients. A socket is nearly always writable, so the registration is *deferred*: the next
// wait reports the event without asking the kernel, which only gets the registrations that remain afterwards.
//
// Invariant: a descriptor that asks for EPOLLOUT gets the event once it is writable, and at most once before.
#pragma once

#include <sys/epoll.h>

namespace kvbus::bus {

// As epoll_ctl() and epoll_wait(), for a thread with one epoll instance.
int control_deferring_writes(int epoll, int operation, int descriptor, epoll_event event);
int wait_deferring_writes(int epoll, epoll_event* events, int events_max, int timeout_ms);

// The kernel's epoll_ctl().
int system_epoll_ctl(int epoll, int operation, int descriptor, const epoll_event* event);

}  // namespace kvbus::bus
