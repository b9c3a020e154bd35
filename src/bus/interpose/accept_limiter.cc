#include "bus/interpose/accept_limiter.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <limits>
#include <mutex>
#include <string>
#include <vector>

#include <fcntl.h>
#include <linux/filter.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/log.h"
#include "bus/interpose/hang_ups.h"
#include "bus/interpose/identity_filter.h"

namespace kvbus::bus {

struct AcceptLimiter::State {
    State(int listening, int kept_back, bool for_clients)
        : listener(listening), kept(kept_back), is_for_clients(for_clients) {}

    const int listener;
    const int kept;
    const bool is_for_clients;
    std::atomic<bool> is_shut = false;
    std::atomic<bool> accepts = true;
};

namespace {

constexpr int free_descriptors_min = 8;  // The next connection must not block the port again.

// accept4() only gets a descriptor, so it needs a registry of all limiters.
struct Limiters {
    std::mutex mutex;
    std::vector<std::shared_ptr<AcceptLimiter::State>> all;
};
Limiters& limiters() {
    static Limiters instance;
    return instance;
}

std::shared_ptr<AcceptLimiter::State> limiter_of(int listener) {
    Limiters& known = limiters();
    const std::lock_guard lock(known.mutex);
    const auto found = std::ranges::find(known.all, listener, &AcceptLimiter::State::listener);
    return found == known.all.end() ? nullptr : *found;
}

int descriptors_max() {
    rlimit limit{};
    getrlimit(RLIMIT_NOFILE, &limit);
    return static_cast<int>(std::min<rlim_t>(limit.rlim_cur, std::numeric_limits<int>::max()));
}

// The kernel assigns the lowest free descriptor, so its number shows how many are in use.
int first_not_for(const AcceptLimiter::State& limiter) {
    const int all = descriptors_max();
    return all - std::min(limiter.kept, all / 4);
}

// The filter drops all packets, so connecting clients get no answer, and retry.
void shut(AcceptLimiter::State& limiter) {
    sock_filter drop_all{BPF_RET | BPF_K, 0, 0, 0};
    const sock_fprog filter{1, &drop_all};
    setsockopt(limiter.listener, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
    limiter.is_shut = true;
}

void open(AcceptLimiter::State& limiter) {
    const int unused = 0;
    setsockopt(limiter.listener, SOL_SOCKET, SO_DETACH_FILTER, &unused, sizeof unused);
    limiter.is_shut = false;
}

}  // namespace

AcceptLimiter::AcceptLimiter(int listener, int kept, bool is_for_clients)
    : state_(std::make_shared<State>(listener, kept, is_for_clients)) {
    Limiters& known = limiters();
    const std::lock_guard lock(known.mutex);
    known.all.push_back(state_);
}

AcceptLimiter::~AcceptLimiter() {
    Limiters& known = limiters();
    const std::lock_guard lock(known.mutex);
    std::erase(known.all, state_);
}

void AcceptLimiter::set_accepting(bool accepts) {
    state_->accepts = accepts;
}

void AcceptLimiter::look_after() {
    if (!state_->is_shut) return;
    if (!has_warned_)
        log_warn("no descriptors are left for further connections, which wait: the limit is " +
                 std::to_string(descriptors_max()) + ", and some are kept for the member itself; raise it " +
                 "(LimitNOFILE in the unit, ulimit -n in a shell)");
    has_warned_ = true;

    const int lowest = fcntl(state_->listener, F_DUPFD_CLOEXEC, 0);
    if (lowest < 0) return;
    close(lowest);
    if (lowest + free_descriptors_min > first_not_for(*state_)) return;
    open(*state_);
    has_warned_ = false;
    log_info("further connections are taken again");
}

}  // namespace kvbus::bus

// Overrides the C library's function for the whole process.
extern "C" int accept4(int listener, sockaddr* address, socklen_t* length, int flags) {
    const auto limiter = kvbus::bus::limiter_of(listener);
    if (limiter != nullptr && !limiter->accepts) {
        errno = EAGAIN;
        return -1;
    }
    const auto accepted = static_cast<int>(syscall(SYS_accept4, listener, address, length, flags));
    if (accepted < 0 || limiter == nullptr) return accepted;
    if (accepted < kvbus::bus::first_not_for(*limiter)) {
        kvbus::bus::filter_identity_of(accepted);
        if (limiter->is_for_clients) kvbus::bus::pace_hang_up_of(accepted);
        return accepted;
    }
    close(accepted);
    kvbus::bus::shut(*limiter);
    errno = ECONNABORTED;
    return -1;
}
