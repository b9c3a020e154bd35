// An epoll instance. Owned by one thread.
//
// kvd overrides epoll_ctl() and epoll_wait() for libzmq (bus/interpose/README.md), so this calls neither.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>

#include <sys/epoll.h>
#include <sys/syscall.h>

#include "base/check.h"
#include "base/descriptor.h"

namespace kvbus {

class Epoll {
  public:
    Epoll() { KV_CHECK(epoll_.fd() >= 0, "epoll: out of file descriptors"); }

    void control(int operation, int socket, std::uint32_t events) const {
        epoll_event event{.events = events, .data = {.fd = socket}};
        syscall(SYS_epoll_ctl, fd(), operation, socket, &event);
    }

    // Does not wait. The result is valid until the next call.
    [[nodiscard]] std::span<const epoll_event> ready() {
        const int count = epoll_pwait(fd(), events_.data(), static_cast<int>(events_.size()), 0, nullptr);
        return std::span(events_).first(static_cast<std::size_t>(std::max(count, 0)));
    }

    [[nodiscard]] int fd() const { return epoll_.fd(); }  // It is readable while ready() has events.

  private:
    Descriptor epoll_{epoll_create1(EPOLL_CLOEXEC)};
    std::array<epoll_event, 256> events_{};
};

}  // namespace kvbus
