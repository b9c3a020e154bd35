#include "admin/http_connection.h"

#include <utility>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"

namespace kvbus::admin::test {
namespace {

constexpr timeval patience{.tv_sec = 20, .tv_usec = 0};

int connect_to(std::uint16_t port, Loopback loopback) {
    const bool is_ipv6 = loopback == Loopback::ipv6;
    const int fd = socket(is_ipv6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    KV_CHECK(fd >= 0);
    KV_CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) == 0);
    KV_CHECK(setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) == 0);
    sockaddr_in ipv4{};
    ipv4.sin_family = AF_INET;
    ipv4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ipv4.sin_port = htons(port);
    sockaddr_in6 ipv6{};
    ipv6.sin6_family = AF_INET6;
    ipv6.sin6_addr = in6addr_loopback;
    ipv6.sin6_port = htons(port);
    // Where nobody listens, whatever follows fails.
    if (is_ipv6) {
        (void)connect(fd, reinterpret_cast<const sockaddr*>(&ipv6), sizeof ipv6);
    } else {
        (void)connect(fd, reinterpret_cast<const sockaddr*>(&ipv4), sizeof ipv4);
    }
    return fd;
}

}  // namespace

HttpConnection::HttpConnection(std::uint16_t port, Loopback loopback) : fd_(connect_to(port, loopback)) {}

HttpConnection::HttpConnection(HttpConnection&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}

HttpConnection::~HttpConnection() {
    if (fd_ >= 0) close(fd_);
}

bool HttpConnection::send(std::string_view bytes) const {
    while (!bytes.empty()) {
        const auto sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (sent <= 0) return false;
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return true;
}

std::string HttpConnection::receive() const {
    std::string all;
    char part[4096];
    ssize_t got = 0;
    while ((got = recv(fd_, part, sizeof part, 0)) > 0)
        all.append(part, static_cast<std::size_t>(got));
    return got == 0 ? all : all + "<broken off>";
}

bool HttpConnection::is_closed_within(Duration time) const {
    pollfd waited{.fd = fd_, .events = POLLIN, .revents = 0};
    char byte = 0;
    return poll(&waited, 1, static_cast<int>(to_milliseconds(time))) > 0 &&
           recv(fd_, &byte, 1, MSG_PEEK) <= 0;
}

std::string ask(std::uint16_t port, std::string_view request, std::string_view lines, Loopback loopback) {
    const HttpConnection connection(port, loopback);
    (void)connection.send(std::string(request) + "\r\n" + std::string(lines) + "\r\n");
    return connection.receive();
}

}  // namespace kvbus::admin::test
