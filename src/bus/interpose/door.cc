#include "bus/interpose/door.h"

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

struct Door::State {
    State(int listening, int kept_back, bool for_clients)
        : listener(listening), kept(kept_back), is_for_clients(for_clients) {}

    const int listener;
    const int kept;
    const bool is_for_clients;
    std::atomic<bool> is_shut = false;
    std::atomic<bool> accepts = true;
};

namespace {

constexpr int room_to_open = 8;  // so that it is not shut again by the next one

// All doors of this process, for accept4(), which is told the listening descriptor and no more.
struct Doors {
    std::mutex mutex;
    std::vector<std::shared_ptr<Door::State>> all;
};
Doors& doors() {
    static Doors instance;
    return instance;
}

std::shared_ptr<Door::State> door_of(int listener) {
    Doors& known = doors();
    const std::lock_guard lock(known.mutex);
    const auto found = std::ranges::find(known.all, listener, &Door::State::listener);
    return found == known.all.end() ? nullptr : *found;
}

int descriptors_max() {
    rlimit limit{};
    getrlimit(RLIMIT_NOFILE, &limit);
    return static_cast<int>(std::min<rlim_t>(limit.rlim_cur, std::numeric_limits<int>::max()));
}

// The system hands out the lowest number that is free, so a number tells how many are taken.
int first_not_for(const Door::State& door) {
    const int all = descriptors_max();
    return all - std::min(door.kept, all / 4);
}

// A filter that lets no packet through: the kernel answers nobody who connects, and they try again.
void shut(Door::State& door) {
    sock_filter drop_all{BPF_RET | BPF_K, 0, 0, 0};
    const sock_fprog filter{1, &drop_all};
    setsockopt(door.listener, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
    door.is_shut = true;
}

void open(Door::State& door) {
    const int unused = 0;
    setsockopt(door.listener, SOL_SOCKET, SO_DETACH_FILTER, &unused, sizeof unused);
    door.is_shut = false;
}

}  // namespace

Door::Door(int listener, int kept, bool is_for_clients)
    : state_(std::make_shared<State>(listener, kept, is_for_clients)) {
    Doors& known = doors();
    const std::lock_guard lock(known.mutex);
    known.all.push_back(state_);
}

Door::~Door() {
    Doors& known = doors();
    const std::lock_guard lock(known.mutex);
    std::erase(known.all, state_);
}

void Door::set_accepting(bool accepts) {
    state_->accepts = accepts;
}

void Door::look_after() {
    if (!state_->is_shut) return;
    if (!is_told_)
        log_warn("no descriptors are left for further connections, which wait: the limit is " +
                 std::to_string(descriptors_max()) + ", and some are kept for the node itself; raise it " +
                 "(LimitNOFILE in the unit, ulimit -n in a shell)");
    is_told_ = true;

    const int lowest = fcntl(state_->listener, F_DUPFD_CLOEXEC, 0);
    if (lowest < 0) return;
    close(lowest);
    if (lowest + room_to_open > first_not_for(*state_)) return;
    open(*state_);
    is_told_ = false;
    log_info("further connections are taken again");
}

}  // namespace kvbus::bus

// In place of the C library's, for all of this process.
extern "C" int accept4(int listener, sockaddr* address, socklen_t* length, int flags) {
    const auto door = kvbus::bus::door_of(listener);
    if (door != nullptr && !door->accepts) {
        errno = EAGAIN;
        return -1;
    }
    const auto accepted = static_cast<int>(syscall(SYS_accept4, listener, address, length, flags));
    if (accepted < 0 || door == nullptr) return accepted;
    if (accepted < kvbus::bus::first_not_for(*door)) {
        kvbus::bus::filter_identity_of(accepted);
        if (door->is_for_clients) kvbus::bus::pace_hang_up_of(accepted);
        return accepted;
    }
    close(accepted);
    kvbus::bus::shut(*door);
    errno = ECONNABORTED;
    return -1;
}
