#include "net/sockets.h"

#include <algorithm>
#include <array>
#include <memory>
#include <set>

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>

namespace kvbus {
namespace {

std::string host_text(const sockaddr* address, socklen_t size) {
    constexpr std::string_view mapped = "::ffff:";
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) return {};
    const std::string host = text.data();
    return host.starts_with(mapped) && host.find('.') != host.npos ? host.substr(mapped.size()) : host;
}

}  // namespace

Descriptor accept_from(int listener, int descriptors_kept) {
    constexpr rlim_t usual_limit = 1024;
    rlimit limit{};
    getrlimit(RLIMIT_NOFILE, &limit);
    const rlim_t first_kept =
        limit.rlim_cur - descriptors_kept * std::min(limit.rlim_cur, usual_limit) / usual_limit;
    // The kernel allocates the lowest free descriptor, so its number shows how many are in use.
    const int lowest_free = Descriptor(fcntl(listener, F_DUPFD_CLOEXEC, 0)).fd();
    if (lowest_free < 0 || static_cast<rlim_t>(lowest_free) >= first_kept) {
        errno = EMFILE;
        return Descriptor();
    }
    // kvd overrides accept4() for libzmq (bus/interpose/README.md).
    return Descriptor(
        static_cast<int>(syscall(SYS_accept4, listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)));
}

void tune_for_peer(const Descriptor& socket, const LinkTimeouts& timeouts) {
    const auto unacknowledged_ms = static_cast<int>(to_milliseconds(timeouts.unacknowledged));
    const std::array<int, 3> options[] = {{IPPROTO_TCP, TCP_NODELAY, 1},
                                          {SOL_SOCKET, SO_KEEPALIVE, 1},
                                          {IPPROTO_TCP, TCP_KEEPIDLE, 15},
                                          {IPPROTO_TCP, TCP_KEEPINTVL, 5},
                                          {IPPROTO_TCP, TCP_USER_TIMEOUT, unacknowledged_ms}};
    for (const auto& [level, name, value] : options)
        setsockopt(socket.fd(), level, name, &value, sizeof value);
}

std::string remote_address_of(int socket) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    return getpeername(socket, any, &size) == 0 ? host_text(any, size) : "";
}

std::uint16_t remote_port_of(int socket) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    if (getpeername(socket, reinterpret_cast<sockaddr*>(&address), &size) != 0) return 0;
    if (address.ss_family == AF_INET) return ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port);
    return address.ss_family == AF_INET6 ? ntohs(reinterpret_cast<const sockaddr_in6&>(address).sin6_port)
                                         : 0;
}

std::vector<std::string> addresses_of(const std::string& host) {
    const addrinfo hints{.ai_socktype = SOCK_STREAM};
    addrinfo* first = nullptr;
    if (getaddrinfo(host.c_str(), "0", &hints, &first) != 0) return {};
    const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> found(first, freeaddrinfo);
    std::vector<std::string> addresses;
    for (const addrinfo* address = found.get(); address != nullptr; address = address->ai_next)
        addresses.push_back(host_text(address->ai_addr, address->ai_addrlen));
    return addresses;
}

bool resolve_alike(const wire::PeerAddress& one, const wire::PeerAddress& other) {
    if (wire::share_endpoint(one.text(), other.text())) return true;
    std::set<std::pair<std::string, std::uint16_t>> resolved;
    for (const wire::TcpUrl& endpoint : one.endpoints())
        for (const std::string& address : addresses_of(endpoint.host))
            resolved.emplace(address, endpoint.port);
    for (const wire::TcpUrl& endpoint : other.endpoints())
        for (const std::string& address : addresses_of(endpoint.host))
            if (resolved.contains({address, endpoint.port})) return true;
    return false;
}

}  // namespace kvbus
