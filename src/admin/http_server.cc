#include "admin/http_server.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <span>
#include <thread>
#include <utility>
#include <vector>

#include <poll.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/wake.h"
#include "http/listener.h"

namespace kvbus::admin {
namespace {

// How long nobody is accepted after that has failed, for want of file descriptors or memory.
constexpr Duration rest = std::chrono::milliseconds{100};

int milliseconds_until(Instant then) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(then - monotonic_now()).count();
    return static_cast<int>(std::clamp<std::int64_t>(left, 0, 60'000));
}

}  // namespace

struct HttpServer::State {
    State(http::Listener&& bound, const Published& published, const Limits& limits)
        : listener(std::move(bound)), connections(published, limits), thread([this] { run(); }) {}
    ~State() { stop.wake(); }

    void run();
    void accept(int listening);

    http::Listener listener;
    Connections connections;
    Instant accepts_from;  // see `rest`
    Wake stop;
    std::jthread thread;  // the last member: it uses the others
};

// Accepts one connection a turn at each address, so that whoever has sent its request is answered before the
// next ones come, and is not the oldest yet however many these are.
void HttpServer::State::run() {
    std::vector<pollfd> ready{{stop.fd(), POLLIN, 0}, {connections.fd(), POLLIN, 0}};
    const std::size_t own = ready.size();
    for (const int fd : listener.fds())
        ready.push_back({fd, POLLIN, 0});
    while (true) {
        const bool accepts = accepts_from <= monotonic_now();
        const std::span polled(ready.data(), accepts ? ready.size() : own);
        const auto deadline = connections.deadline();
        poll(polled.data(), polled.size(),
             milliseconds_until(accepts ? deadline : std::min(deadline, accepts_from)));
        if (ready[0].revents != 0) return;
        for (const pollfd& listening : polled.subspan(own))
            if (listening.revents != 0) accept(listening.fd);
        connections.turn();
    }
}

void HttpServer::State::accept(int listening) {
    const int fd = accept4(listening, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) return connections.add(fd);
    if (errno == EAGAIN || errno == EINTR || errno == ECONNABORTED) return;
    connections.end_oldest();
    accepts_from = monotonic_now() + rest;
}

HttpServer::HttpServer(std::unique_ptr<State> state) : state_(std::move(state)) {}
HttpServer::~HttpServer() = default;

Result<std::unique_ptr<HttpServer>> HttpServer::open(const wire::TcpUrl& address, const Published& published,
                                                     const Limits& limits) {
    auto listener = http::Listener::open(address);
    if (!listener.ok()) return listener.error();
    return std::unique_ptr<HttpServer>(
        new HttpServer(std::make_unique<State>(std::move(*listener), published, limits)));
}

}  // namespace kvbus::admin
