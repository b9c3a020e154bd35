#include "launcher/tunnel/tunnel.h"

#include <algorithm>
#include <array>
#include <deque>
#include <mutex>
#include <system_error>
#include <utility>
#include <vector>

#include <poll.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/wake.h"
#include "http/listener.h"
#include "launcher/tunnel/connection.h"
#include "net/sockets.h"
#include "wire/limits.h"

namespace kvbus::launcher {
namespace {

constexpr std::size_t handshakes_max = 128;
constexpr long connections_max = 1024;
constexpr std::size_t routes_max = 4 * wire::limits::members_max;  // members and guests, and a joiner's
constexpr int tick_ms = 250;

// What the threads of connections share with the acceptor, and may keep for longer.
struct Shared {
    Shared(const wire::SocketDirectory& sockets, const std::shared_ptr<PeerTls>& tls,
           const LinkTimeouts& timeouts)
        : connector(sockets, tls, timeouts) {}

    void begin_handshake(int fd) {
        const std::lock_guard lock(mutex);
        handshakes.push_back(fd);
        if (handshakes.size() <= handshakes_max) return;
        shutdown(handshakes.front(), SHUT_RDWR);
        handshakes.pop_front();
    }
    void end_handshake(int fd) {
        const std::lock_guard lock(mutex);
        std::erase(handshakes, fd);
    }

    Connector connector;
    std::mutex mutex;
    std::deque<int> handshakes;  // the oldest first
};

}  // namespace

class Tunnel::Acceptor {
  public:
    Acceptor(wire::SocketDirectory sockets, std::shared_ptr<PeerTls> tls, std::vector<http::Listener> ports,
             Descriptor requests, const LinkTimeouts& timeouts)
        : sockets_(std::move(sockets)),
          tls_(std::move(tls)),
          shared_(std::make_shared<Shared>(sockets_, tls_, timeouts)),
          ports_(std::move(ports)),
          requests_(std::move(requests)) {}

    void stop() { stop_.wake(); }

    void run() {
        for (;;) {
            std::vector<pollfd> polled{{stop_.fd(), POLLIN, 0}, {requests_.fd(), POLLIN, 0}};
            for (const http::Listener& port : ports_)
                for (const int fd : port.fds())
                    polled.push_back({fd, POLLIN, 0});
            for (const Route& route : routes_)
                polled.push_back({route.listener.fd(), POLLIN, 0});
            poll(polled.data(), polled.size(), tls_ ? tick_ms : -1);
            if (polled[0].revents != 0) return;
            for (const pollfd& listener : std::span(polled).subspan(2))
                if (listener.revents != 0) accept_from(listener.fd);
            if (polled[1].revents != 0) take_request();
            if (tls_) tls_->reload_if_changed(monotonic_now());
        }
    }

  private:
    struct Route {
        wire::TunnelRoute to;
        Descriptor listener;
    };

    void take_request() {
        std::array<char, 2 * wire::limits::url_bytes_max> text{};
        const ssize_t size = recv(requests_.fd(), text.data(), text.size(), 0);
        const auto wanted =
            wire::TunnelRoute::parse({text.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))});
        if (!wanted || std::ranges::any_of(
                           routes_, [&](const Route& route) { return route.to.text() == wanted->text(); }))
            return;
        if (routes_.size() >= routes_max) {  // the node asks again for one that it still needs
            unlink(sockets_.path_of(routes_.front().to.own_socket()).c_str());
            routes_.pop_front();
        }
        Result<Descriptor> listener = bind_unix(sockets_.path_of(wanted->own_socket()), SOCK_STREAM);
        if (!listener) return pause(listener.error().message);
        routes_.push_back({*wanted, std::move(*listener)});
    }

    void accept_from(int listener) {
        Descriptor accepted(accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
        if (!accepted && (errno == EMFILE || errno == ENFILE || errno == ENOMEM))
            pause(system_failure("accept a peer").message);
        if (!accepted) return;
        const auto route =
            std::ranges::find(routes_, listener, [](const Route& each) { return each.listener.fd(); });
        if (route != routes_.end()) {
            spawn([shared = shared_, socket = std::move(accepted), to = route->to]() mutable {
                shared->connector.carry_out(std::move(socket), to);
            });
        } else if (shared_.use_count() <= connections_max) {
            const int fd = accepted.fd();
            shared_->begin_handshake(fd);
            const bool has_thread = spawn([shared = shared_, socket = std::move(accepted), fd]() mutable {
                shared->connector.carry_in(std::move(socket), [&] { shared->end_handshake(fd); });
            });
            if (!has_thread) shared_->end_handshake(fd);
        } else if (gate_.pass(monotonic_now())) {
            log_warn("the peer port has " + std::to_string(connections_max) +
                     " connections, and closes further ones; let only members reach it");
        }
    }

    bool spawn(auto work) try {
        std::thread(std::move(work)).detach();
        return true;
    } catch (const std::system_error& error) {
        pause(std::string("cannot start a thread for a peer: ") + error.what());
        return false;
    }

    // Until a resource is free again.
    void pause(const std::string& reason) {
        if (gate_.pass(monotonic_now())) log_warn(reason);
        std::this_thread::sleep_for(std::chrono::milliseconds{20});
    }

    wire::SocketDirectory sockets_;
    std::shared_ptr<PeerTls> tls_;
    std::shared_ptr<Shared> shared_;  // once for each connection
    std::vector<http::Listener> ports_;
    Descriptor requests_;
    std::deque<Route> routes_;
    Wake stop_;
    LogGate gate_{std::chrono::minutes{1}};
};

Result<std::unique_ptr<Tunnel>> Tunnel::open(const TunnelOptions& options,
                                             const wire::SocketDirectory& sockets) {
    Result<std::shared_ptr<PeerTls>> tls =
        options.tls ? PeerTls::load(*options.tls) : std::shared_ptr<PeerTls>();
    if (!tls) return tls.error();
    std::vector<http::Listener> ports;
    for (const wire::TcpUrl& url : options.listen) {
        Result<http::Listener> port = http::Listener::open(url, "listen-peer-urls");
        if (!port) return port.error();
        ports.push_back(std::move(*port));
    }
    Result<Descriptor> requests = bind_unix(sockets.path_of(wire::tunnel_socket), SOCK_DGRAM);
    if (!requests) return requests.error();
    return std::unique_ptr<Tunnel>(new Tunnel(std::make_unique<Acceptor>(
        sockets, std::move(*tls), std::move(ports), std::move(*requests), options.timeouts)));
}

Tunnel::Tunnel(std::unique_ptr<Acceptor> acceptor) : acceptor_(std::move(acceptor)) {}

Tunnel::~Tunnel() {
    acceptor_->stop();
    if (thread_.joinable()) thread_.join();
}

void Tunnel::start() {
    thread_ = std::thread([this] { acceptor_->run(); });
}

}  // namespace kvbus::launcher
