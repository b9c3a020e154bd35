#include "net/dial.h"

#include <algorithm>
#include <memory>

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/clock.h"
#include "process/interruption.h"

namespace kvbus {
namespace {

constexpr Duration wait_max = std::chrono::milliseconds{200};  // A signal may wake only another thread.

// Returns an errno, or 0 on success.
Result<int> connect_until(const Descriptor& socket, const addrinfo& address, Instant deadline) {
    if (!socket || (connect(socket.fd(), address.ai_addr, address.ai_addrlen) != 0 && errno != EINPROGRESS))
        return errno;
    do {
        const Result<bool> is_ready = poll_socket(socket, POLLOUT, deadline);
        if (!is_ready) return is_ready.error();
        if (!*is_ready) continue;
        int error = 0;
        socklen_t size = sizeof error;
        return getsockopt(socket.fd(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
    } while (monotonic_now() < deadline);
    return ETIMEDOUT;
}

}  // namespace

Result<Dialed> dial(const wire::TcpUrl& url, Instant deadline, Duration address_timeout) {
    const addrinfo hints{.ai_flags = AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    if (getaddrinfo(url.host.c_str(), std::to_string(url.port).c_str(), &hints, &found) != 0)
        return Dialed{.failure = "its name does not resolve"};
    const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> addresses(found, freeaddrinfo);
    bool is_refused = false, is_silent = false;
    std::string failure;
    for (const addrinfo* address = found; address != nullptr; address = address->ai_next) {
        const Duration for_others =
            address->ai_next != nullptr ? (deadline - monotonic_now()) / 2 : Duration{};
        const Instant until = std::min(deadline - for_others, monotonic_now() + address_timeout);
        Descriptor connected(socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
        const Result<int> error = connect_until(connected, *address, until);
        if (!error) return error.error();
        if (*error == 0) return Dialed{std::move(connected)};
        is_refused = is_refused || *error == ECONNREFUSED;
        is_silent = is_silent || *error == ETIMEDOUT || *error == EHOSTUNREACH;
        failure = "cannot connect: " + std::generic_category().message(*error);
    }
    return Dialed{.is_refused = is_refused && !is_silent, .failure = failure};
}

// A connection to a Unix socket is made or refused at once.
Dialed dial_unix(const std::string& path) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    const std::size_t size = path.copy(address.sun_path, sizeof address.sun_path - 1);
    Descriptor connected(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (connected && connect(connected.fd(), reinterpret_cast<const sockaddr*>(&address),
                             static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + size)) == 0)
        return {std::move(connected)};
    const int error = errno;
    return {.is_refused = error == ECONNREFUSED,
            .failure = "cannot connect: " + std::generic_category().message(error)};
}

Result<bool> poll_socket(const Descriptor& socket, short events, Instant deadline) {
    pollfd ready{socket.fd(), events, 0};
    const Duration left = std::clamp<Duration>(deadline - monotonic_now(), {}, wait_max);
    poll(&ready, 1, static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count()));
    if (Result<void> uninterrupted = check_interruption(); !uninterrupted) return uninterrupted.error();
    return ready.revents != 0;
}

}  // namespace kvbus
