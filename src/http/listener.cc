#include "http/listener.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include <netdb.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace kvbus::http {
namespace {

// A client that finds the backlog full retries after a second. Under a flood, a longer backlog would delay
// every client by as much.
constexpr int backlog = 1024;

using Addresses = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

Error because(const wire::TcpUrl& address, std::string_view flag, Code code, std::string_view reason) {
    const std::string host = address.ipv6 ? "[" + address.host + "]" : address.host;
    return {code, "cannot listen on " + host + ":" + std::to_string(address.port) + " (" + std::string(flag) +
                      "): " + std::string(reason)};
}

Error listen_error(const wire::TcpUrl& address, std::string_view flag, int error) {
    switch (error) {
        case EADDRINUSE:
            return because(address, flag, Code::in_use,
                           "another process uses this address; stop it or choose another port");
        case EADDRNOTAVAIL:
        case EAFNOSUPPORT:
            return because(
                address, flag, Code::io,  // The address may appear once the network is up.
                "this machine does not have that address now; choose one of its own, or * for all");
        case EACCES:
            return because(address, flag, Code::io, "not permitted; choose a port above 1023");
        default:
            return because(address, flag, Code::io, std::generic_category().message(error));
    }
}

// Returns an errno, or 0. Unlike SO_REUSEPORT, SO_REUSEADDR allows only one listener on an address.
int bind_to(int fd, const addrinfo& address, bool listens) {
    const int on = 1, off = 0;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0) return errno;
    if (address.ai_family == AF_INET6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off) != 0)
        return errno;
    if (bind(fd, address.ai_addr, address.ai_addrlen) != 0 || (listens && listen(fd, backlog) != 0))
        return errno;
    return 0;
}

}  // namespace

Result<Listener> Listener::open(const wire::TcpUrl& address, std::string_view flag) {
    return bind_all(address, flag, true);
}

Result<Listener> Listener::open(const EtcdUrl& url, std::span<const EtcdUrl> siblings,
                                std::string_view flag) {
    if (!url.socket_path.empty()) return bind_unix(url.socket_path, flag);
    const auto needs_ipv6 = [&](const EtcdUrl& other) {
        return other.address.ipv6 && other.address.port == url.address.port;
    };
    if (url.address.host == "0.0.0.0" && std::ranges::none_of(siblings, needs_ipv6))
        if (Result<Listener> both = open({"::", url.address.port, true}, flag)) return both;
    return open(url.address, flag);
}

Result<Listener> Listener::bind_unix(const std::string& path, std::string_view flag) {
    sockaddr_un address{.sun_family = AF_UNIX};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    const auto* any = reinterpret_cast<const sockaddr*>(&address);
    Listener listener;
    const int fd = listener.fds_.emplace_back(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    std::error_code ignored;
    if (std::filesystem::is_socket(path, ignored) && connect(fd, any, sizeof address) != 0 &&
        errno == ECONNREFUSED)
        unlink(path.c_str());
    if (bind(fd, any, sizeof address) != 0 || listen(fd, backlog) != 0) {
        const int error = errno;
        return Error{error == EADDRINUSE ? Code::in_use : Code::io,
                     "cannot listen on " + path + " (" + std::string(flag) +
                         "): " + std::generic_category().message(error) + "; choose another path"};
    }
    listener.socket_path_ = path;
    return listener;
}

Result<void> Listener::try_bind(const wire::TcpUrl& address, std::string_view flag) {
    const Result<Listener> bound = bind_all(address, flag, false);
    return bound ? Result<void>{} : bound.error();
}

Result<Listener> Listener::bind_all(const wire::TcpUrl& address, std::string_view flag, bool listens) {
    if (address.host == "*") {
        auto both = bind_all({"::", address.port, true}, flag, listens);
        return both.ok() || both.error().code == Code::in_use
                   ? std::move(both)
                   : bind_all({"0.0.0.0", address.port}, flag, listens);
    }
    addrinfo hints{};
    hints.ai_family = address.ipv6 ? AF_INET6 : AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_NUMERICSERV;
    addrinfo* found = nullptr;
    if (const int unknown =
            getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found);
        unknown != 0)
        return because(address, flag, Code::io,
                       "this machine knows no such address now (" + std::string(gai_strerror(unknown)) +
                           "); choose one of its own, or * for all");
    const Addresses addresses(found, freeaddrinfo);

    Listener listener;
    std::set<std::string_view> tried;  // a hosts file may name an address twice
    int error = 0;
    for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
        if (!tried.emplace(reinterpret_cast<const char*>(each->ai_addr), each->ai_addrlen).second) continue;
        const int fd = socket(each->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        error = fd < 0 ? errno : bind_to(fd, *each, listens);
        if (error == 0) {
            listener.fds_.push_back(fd);
        } else if (fd >= 0) {
            close(fd);
        }
        if (error == EADDRINUSE) return listen_error(address, flag, error);
    }
    if (listener.fds_.empty()) return listen_error(address, flag, error);
    return listener;
}

Listener::~Listener() {
    if (!socket_path_.empty()) unlink(socket_path_.c_str());
    for (const int fd : fds_)
        close(fd);
}

Listener::Listener(Listener&& other) noexcept
    : fds_(std::exchange(other.fds_, {})), socket_path_(std::exchange(other.socket_path_, {})) {}

}  // namespace kvbus::http
