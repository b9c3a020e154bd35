#include "bus/links/crash_detector.h"

#include <algorithm>

namespace kvbus::bus {
namespace {

using namespace std::chrono_literals;

// A process that is killed takes up to tens of milliseconds to free its memory, and its sockets outlive that:
// the first probes come quickly, and leave off once the peer must be alive after all.
constexpr Duration quick_probe_interval = 200us;
constexpr Duration quick_probes_end = 200ms;
constexpr Duration probe_interval_max = 1s;

Duration probe_interval(Duration since_end) {
    return since_end < quick_probes_end ? quick_probe_interval : std::min(since_end, probe_interval_max);
}

}  // namespace

void CrashDetector::probe_peer_of(int socket) {
    SocketAddress address{.length = sizeof(sockaddr_storage)};
    if (probes_ && getpeername(socket, reinterpret_cast<sockaddr*>(&address.storage), &address.length) == 0)
        probed_ = address;
}

void CrashDetector::connected() {
    probe_.cancel();
    next_probe_ = never;
}

void CrashDetector::disconnected(Instant now) {
    if (probed_) next_probe_ = ended_at_ = now;
}

void CrashDetector::poll_for(PollSet& polled) const {
    if (probe_.pending()) polled.add(probe_.fd(), POLLOUT);
}

bool CrashDetector::has_found_crash(Instant now) {
    using Outcome = ConnectProbe::Outcome;
    const bool due = now >= next_probe_;
    Outcome outcome = Outcome::pending;
    if (probe_.pending()) {
        outcome = probe_.check();
        if (outcome == Outcome::pending && due) {
            probe_.cancel();
            outcome = Outcome::failed;
        }
    } else if (due && probed_) {
        next_probe_ = now + connect_timeout_;
        outcome = probe_.start(*probed_);
    }

    if (outcome == Outcome::refused) {
        next_probe_ = never;
    } else if (outcome != Outcome::pending) {
        next_probe_ = now + probe_interval(now - ended_at_);
    }
    return outcome == Outcome::refused;
}

}  // namespace kvbus::bus
