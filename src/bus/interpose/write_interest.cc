#include "bus/interpose/write_interest.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <dlfcn.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/check.h"

namespace kvbus::bus {
namespace {

int system_epoll_wait(int epoll, epoll_event* events, int events_max, int timeout_ms) {
    static const auto next = reinterpret_cast<decltype(&epoll_wait)>(dlsym(RTLD_NEXT, "epoll_wait"));
    return next(epoll, events, events_max, timeout_ms);
}

// A socket that is still connecting asks for EPOLLOUT alone, and would take an early event for success.
bool only_reads(std::uint32_t events) {
    return (events & ~std::uint32_t{EPOLLRDHUP}) == EPOLLIN;
}

class WriteInterest {
  public:
    int control(int epoll, int operation, int descriptor, epoll_event event) {
        if (descriptor < 0) return system_epoll_ctl(epoll, operation, descriptor, &event);
        Registration& known = registration_of(descriptor);
        const bool changes_only_writes = operation == EPOLL_CTL_MOD && only_reads(known.events) &&
                                         (event.events & ~std::uint32_t{EPOLLOUT}) == known.events &&
                                         event.data.u64 == known.name.u64;
        known.is_deferred = changes_only_writes && (event.events & EPOLLOUT) != 0;
        if (known.is_deferred && !std::exchange(known.is_listed, true)) listed_.push_back(descriptor);
        if (changes_only_writes) return 0;
        const int result = system_epoll_ctl(epoll, operation, descriptor, &event);
        known.events = result == 0 && operation != EPOLL_CTL_DEL ? event.events : 0;
        known.name = event.data;
        return result;
    }

    // A descriptor is listed once between two real waits, so those cannot starve.
    int wait(int epoll, epoll_event* events, int events_max, int timeout_ms) {
        int count = 0;
        for (; reported_ < listed_.size() && count < events_max; ++reported_) {
            const Registration& known = registration_of(listed_[reported_]);
            if (known.is_deferred) events[count++] = {EPOLLOUT, known.name};
        }
        if (count > 0) return count;
        register_remaining(epoll);
        return system_epoll_wait(epoll, events, events_max, timeout_ms);
    }

  private:
    struct Registration {
        std::uint32_t events = 0;  // The kernel has this mask.
        bool is_deferred = false;  // EPOLLOUT is wanted too
        bool is_listed = false;
        epoll_data_t name{};
    };

    Registration& registration_of(int descriptor) {
        const auto at = static_cast<std::size_t>(descriptor);
        if (at >= by_descriptor_.size()) by_descriptor_.resize(at + 1);
        return by_descriptor_[at];
    }

    void register_remaining(int epoll) {
        for (const int descriptor : listed_) {
            Registration& known = registration_of(descriptor);
            known.is_listed = false;
            if (!std::exchange(known.is_deferred, false)) continue;
            known.events |= EPOLLOUT;
            const epoll_event event{known.events, known.name};
            KV_CHECK(system_epoll_ctl(epoll, EPOLL_CTL_MOD, descriptor, &event) == 0);
        }
        listed_.clear();
        reported_ = 0;
    }

    std::vector<Registration> by_descriptor_;
    std::vector<int> listed_;   // Descriptors deferred since the last real wait.
    std::size_t reported_ = 0;  // Indexes listed_.
};

thread_local WriteInterest write_interest;

}  // namespace

int control_deferring_writes(int epoll, int operation, int descriptor, epoll_event event) {
    return write_interest.control(epoll, operation, descriptor, event);
}

int wait_deferring_writes(int epoll, epoll_event* events, int events_max, int timeout_ms) {
    return write_interest.wait(epoll, events, events_max, timeout_ms);
}

int system_epoll_ctl(int epoll, int operation, int descriptor, const epoll_event* event) {
    return static_cast<int>(syscall(SYS_epoll_ctl, epoll, operation, descriptor, event));
}

}  // namespace kvbus::bus
