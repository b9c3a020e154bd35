// The descriptors that one turn of an event loop waits for. Owned by the thread of that loop.
#pragma once

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <vector>

#include <poll.h>

#include "base/check.h"
#include "base/time.h"

namespace kvbus {

class PollSet {
  public:
    void clear() { fds_.clear(); }
    void add(int fd, short events = POLLIN) { fds_.push_back({fd, events, 0}); }

    // Afterwards the set holds the ready descriptors only.
    void wait(Duration timeout) {
        timeout = std::max(timeout, Duration::zero());
        const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(timeout);
        const timespec limit{.tv_sec = seconds.count(), .tv_nsec = (timeout - seconds).count()};
        KV_CHECK(ppoll(fds_.data(), fds_.size(), &limit, nullptr) >= 0 || errno == EINTR);
        std::erase_if(fds_, [](const pollfd& each) { return each.revents == 0; });
    }
    [[nodiscard]] bool is_ready(int fd) const {
        return std::ranges::find(fds_, fd, &pollfd::fd) != fds_.end();
    }

  private:
    std::vector<pollfd> fds_;
};

}  // namespace kvbus
