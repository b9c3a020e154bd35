#include "admin/connections.h"

#include <algorithm>
#include <utility>

#include <sys/socket.h>

#include "base/clock.h"

namespace kvbus::admin {
namespace {

constexpr std::size_t head_bytes_max = 16 << 10;  // memory for the raw and the parsed headers
constexpr std::size_t body_bytes_max = 64 << 10;  // A body is read and discarded before the response.

http::Response respond_to(const http::Request& request, const Published& published) {
    const bool is_verbose = std::ranges::count(request.arguments, "verbose") > 0;
    Answer page = answer(monotonic_now(), {request.method, request.path, is_verbose}, published);
    http::Response response{static_cast<unsigned>(page.status), std::move(page.body), page.type};
    if (page.status == 405) response.headers = {{"Allow", "GET, HEAD"}};
    return response;
}

}  // namespace

struct Connections::Connection {
    int fd;
    Instant ends;
};

// The server allows one connection above the limit while the oldest one is being closed.
Connections::Connections(const Published& published, const Limits& limits)
    : limits_(limits),
      server_(http::Server::driven(
          {.answer = [&](const http::Request& request) { return respond_to(request, published); },
           .connections_max = static_cast<unsigned>(limits.connections) + 1,
           .dropped_bytes_max = body_bytes_max,
           .headers = {{"Connection", "close"}},
           .on_connection = [this](int fd, bool is_open) { note(fd, is_open); }},
          head_bytes_max)) {}

void Connections::note(int fd, bool is_open) {
    open_.remove_if([fd](const Connection& each) { return each.fd == fd; });
    if (is_open) open_.push_back({fd, monotonic_now() + limits_.connection_time});
}

Connections::~Connections() = default;

void Connections::add(int fd) {
    if (open_.size() >= limits_.connections) end_oldest();
    server_->add(fd);
}

void Connections::turn() {
    for (const auto now = monotonic_now(); const auto& connection : open_) {
        if (connection.ends > now) break;
        shutdown(connection.fd, SHUT_RDWR);
    }
    server_->run();  // The server closes each connection whose stream has ended.
}

void Connections::end_oldest() {
    if (!open_.empty()) shutdown(open_.front().fd, SHUT_RDWR);
}

int Connections::fd() const {
    return server_->fd();
}

Instant Connections::deadline() const {
    if (server_->has_work()) return Instant{};
    return open_.empty() ? never : open_.front().ends;
}

}  // namespace kvbus::admin
