#include "bus/interpose/hang_ups.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <span>
#include <unordered_map>
#include <unordered_set>

#include <sys/epoll.h>

#include "base/check.h"
#include "base/clock.h"
#include "bus/interpose/write_interest.h"

namespace kvbus::bus {
namespace {

// A thread that never rests is the last to get a core when a request comes.
constexpr std::chrono::milliseconds hang_up_interval{2};

// Each thread has one epoll instance. libzmq identifies a connection by the same pointer in each call.
class HangUps {
  public:
    void accepted(int descriptor) {
        accepted_.insert(descriptor);
        allowed_ = std::min(allowed_ + 1, hang_ups_per_round);
    }

    int control(int epoll, int operation, int descriptor, epoll_event event) {
        void* const name = event.data.ptr;
        if (operation == EPOLL_CTL_ADD && accepted_.erase(descriptor) > 0) paced_[name] = {descriptor};
        if (operation == EPOLL_CTL_DEL) paced_.erase(name);
        if (const auto found = paced_.find(name); found != paced_.end()) {
            found->second.wanted = event.events;
            if (found->second.is_postponed) return 0;
            event.events |= EPOLLRDHUP;
        }
        return control_deferring_writes(epoll, operation, descriptor, event);
    }

    int wait(int epoll, epoll_event* events, int events_max, int timeout_ms) {
        refill_when_due();
        for (; allowed_ > 0 && !postponed_.empty(); --allowed_) {
            release(epoll, postponed_.front());
            postponed_.pop_front();
        }
        if (!postponed_.empty() && timeout_ms != 0) timeout_ms = 1;
        const int count = wait_deferring_writes(epoll, events, events_max, timeout_ms);
        int shown = 0;
        for (const epoll_event event : std::span(events, std::max(count, 0))) {
            if (!is_paced_hang_up(event)) {
                events[shown++] = event;
            } else if (allowed_ > 0) {
                --allowed_;
                release(epoll, event.data.ptr);
                events[shown++] = event;
            } else {
                postpone(epoll, event.data.ptr);
            }
        }
        return count < 0 ? count : shown;
    }

  private:
    struct Paced {
        int descriptor = -1;
        std::uint32_t wanted = 0;  // libzmq has asked for these events.
        bool is_postponed = false;
    };

    void refill_when_due() {
        if (allowed_ == hang_ups_per_round) return;
        const Instant now = monotonic_now();
        if (now < next_refill_) return;
        allowed_ = hang_ups_per_round;
        next_refill_ = now + hang_up_interval;
    }

    [[nodiscard]] bool is_paced_hang_up(epoll_event event) const {
        void* const name = event.data.ptr;
        return (event.events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0 && paced_.contains(name);
    }

    // A reset cannot be masked. With EPOLLONESHOT the kernel reports it only once more.
    void postpone(int epoll, void* name) {
        Paced& connection = paced_.at(name);
        if (connection.is_postponed) return;
        connection.is_postponed = true;
        ask_for(epoll, connection.descriptor, {EPOLLONESHOT, {name}});
        postponed_.push_back(name);
    }

    // From then on the connection is libzmq's alone. libzmq may have closed it meanwhile.
    void release(int epoll, void* name) {
        if (const auto paced = paced_.extract(name))
            ask_for(epoll, paced.mapped().descriptor, {paced.mapped().wanted, {name}});
    }

    static void ask_for(int epoll, int descriptor, const epoll_event& event) {
        KV_CHECK(control_deferring_writes(epoll, EPOLL_CTL_MOD, descriptor, event) == 0);
    }

    std::unordered_set<int> accepted_;  // Accepted descriptors that are not in the epoll instance yet.
    std::unordered_map<void*, Paced> paced_;
    std::deque<void*> postponed_;
    std::size_t allowed_ = 0;  // libzmq may be shown this many more hang-ups.
    Instant next_refill_ = at_once;
};

thread_local HangUps hang_ups;

}  // namespace

void pace_hang_up_of(int descriptor) {
    hang_ups.accepted(descriptor);
}

}  // namespace kvbus::bus

// The next two functions override those of the C library for the whole process.
extern "C" int epoll_ctl(int epoll, int operation, int descriptor, epoll_event* event) noexcept {
    if (event == nullptr) return kvbus::bus::system_epoll_ctl(epoll, operation, descriptor, event);
    return kvbus::bus::hang_ups.control(epoll, operation, descriptor, *event);
}

extern "C" int epoll_wait(int epoll, epoll_event* events, int events_max, int timeout_ms) {
    return kvbus::bus::hang_ups.wait(epoll, events, events_max, timeout_ms);
}
