#include "bus/support/raw_connection.h"

#include <algorithm>
#include <array>
#include <utility>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "base/check.h"
#include "bus/support/await.h"

namespace kvbus::bus::test {
namespace {

constexpr std::size_t greeting_bytes = 64;

void set_deadlines(int fd) {
    const timeval limit{.tv_sec = patience.count(), .tv_usec = 0};
    KV_CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) == 0);
    KV_CHECK(setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0);
}

sockaddr_in loopback(std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    return address;
}

Descriptor open_socket(int family, int flags = 0) {
    Descriptor opened(socket(family, SOCK_STREAM | SOCK_CLOEXEC | flags, 0));
    KV_CHECK(opened.fd() >= 0);
    return opened;
}

bool connect_to(const Descriptor& socket, const auto& address) {
    return connect(socket.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

std::string big_endian(std::uint64_t number, int bytes) {
    std::string out;
    for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8)
        out.push_back(static_cast<char>(number >> shift));
    return out;
}

}  // namespace

std::string zmtp_greeting() {
    std::string greeting("\xff\0\0\0\0\0\0\0\0\x7f\x03\0NULL", 16);
    greeting.resize(greeting_bytes, '\0');
    return greeting;
}

std::string zmtp_ready(std::string_view socket_type, std::string_view identity) {
    const auto property = [](std::string_view name, std::string_view value) {
        return big_endian(name.size(), 1) + std::string(name) + big_endian(value.size(), 4) +
               std::string(value);
    };
    std::string body = "\5READY" + property("Socket-Type", socket_type);
    if (!identity.empty()) body += property("Identity", identity);
    return "\x04" + big_endian(body.size(), 1) + body;
}

std::string zmtp_frame(std::string_view bytes, bool more) {
    const char flags = static_cast<char>((more ? 1 : 0) | 2);  // 2: eight bytes of length
    return flags + big_endian(bytes.size(), 8) + std::string(bytes);
}

Descriptor knock(std::uint16_t port) {
    Descriptor socket = open_socket(AF_INET, SOCK_NONBLOCK);
    connect_to(socket, loopback(port));
    return socket;
}

RawConnection::RawConnection(Descriptor socket) : socket_(std::move(socket)) {
    set_deadlines(socket_.fd());
}

RawConnection::RawConnection(std::uint16_t port) : RawConnection(open_socket(AF_INET)) {
    KV_CHECK(connect_to(socket_, loopback(port)));
}

std::optional<RawConnection> RawConnection::try_connect(std::uint16_t port, Loopback kind) {
    const bool is_ipv6 = kind == Loopback::ipv6;
    RawConnection connection(open_socket(is_ipv6 ? AF_INET6 : AF_INET));
    const sockaddr_in6 ipv6{.sin6_family = AF_INET6, .sin6_port = htons(port), .sin6_addr = in6addr_loopback};
    if (is_ipv6 ? connect_to(connection.socket_, ipv6) : connect_to(connection.socket_, loopback(port)))
        return connection;
    return std::nullopt;
}

bool RawConnection::shake_hands(std::string_view socket_type, std::string_view identity) {
    if (!send(zmtp_greeting() + zmtp_ready(socket_type, identity))) return false;
    if (receive(greeting_bytes).size() < greeting_bytes) return false;
    const std::string header = receive(2);
    return header.size() == 2 && receive(static_cast<unsigned char>(header[1])).starts_with("\5READY");
}

std::string RawConnection::read_ready() {
    send(zmtp_greeting());
    const std::string head = receive(greeting_bytes + 2);
    return head.size() < greeting_bytes + 2 ? "" : receive(static_cast<unsigned char>(head.back()));
}

bool RawConnection::send(std::string_view bytes) const {
    while (!bytes.empty()) {
        const auto sent = ::send(socket_.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (sent <= 0) return false;
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return true;
}

std::string RawConnection::receive(std::size_t size) {
    std::string bytes(size, '\0');
    std::size_t got = 0;
    while (got < size) {
        const auto more = recv(socket_.fd(), bytes.data() + got, size - got, 0);
        if (more <= 0) break;
        got += static_cast<std::size_t>(more);
    }
    bytes.resize(got);
    return bytes;
}

std::size_t RawConnection::send_some(std::string_view bytes) const {
    const auto sent = ::send(socket_.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    return sent > 0 ? static_cast<std::size_t>(sent) : 0;
}

std::size_t RawConnection::skip_some(std::size_t bytes_max) const {
    std::array<char, 1 << 16> ignored;
    std::size_t received = 0;
    while (received < bytes_max) {
        const auto more =
            recv(socket_.fd(), ignored.data(), std::min(ignored.size(), bytes_max - received), MSG_DONTWAIT);
        if (more <= 0) break;
        received += static_cast<std::size_t>(more);
    }
    return received;
}

bool RawConnection::closed_by_peer() {
    char ignored[4096];
    ssize_t got = 0;
    while ((got = recv(socket_.fd(), ignored, sizeof ignored, 0)) > 0) {
    }
    return got == 0 || errno == ECONNRESET;
}

void RawConnection::reset() {
    const linger at_once{.l_onoff = 1, .l_linger = 0};
    KV_CHECK(setsockopt(socket_.fd(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once) == 0);
    socket_ = Descriptor();
}

std::string RawConnection::receive_all() const {
    std::string all;
    char part[4096];
    ssize_t got = 0;
    while ((got = recv(socket_.fd(), part, sizeof part, 0)) > 0)
        all.append(part, static_cast<std::size_t>(got));
    return got == 0 ? all : all + "<broken off>";
}

bool RawConnection::is_closed_within(Duration time) const {
    pollfd waited{.fd = socket_.fd(), .events = POLLIN, .revents = 0};
    char byte = 0;
    return poll(&waited, 1, static_cast<int>(to_milliseconds(time))) > 0 &&
           recv(socket_.fd(), &byte, 1, MSG_PEEK) <= 0;
}

RawListener::RawListener(std::uint16_t port, int backlog) : socket_(open_socket(AF_INET)) {
    const int on = 1;
    const auto address = loopback(port);
    KV_CHECK(setsockopt(socket_.fd(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0);
    KV_CHECK(bind(socket_.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    KV_CHECK(listen(socket_.fd(), backlog) == 0);
    set_deadlines(socket_.fd());
}

RawConnection RawListener::accept() {
    const int fd = accept4(socket_.fd(), nullptr, nullptr, SOCK_CLOEXEC);
    KV_CHECK(fd >= 0, "nobody connected in time");
    return RawConnection(Descriptor(fd));
}

RawConnection RawListener::accept_dealer() {
    while (true) {
        RawConnection connection = accept();
        if (connection.read_ready().find("DEALER") == std::string::npos) continue;
        if (connection.send(zmtp_ready("ROUTER"))) return connection;
    }
}

std::string socket_type_at(std::uint16_t port) {
    const std::string ready = RawConnection(port).read_ready();
    for (const char* type : {"ROUTER", "PULL"})
        if (ready.find(type) != std::string::npos) return type;
    return "another type";
}

}  // namespace kvbus::bus::test
