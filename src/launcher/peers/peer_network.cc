#include "launcher/peers/peer_network.h"

#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <pthread.h>

#include "base/background.h"
#include "base/clock.h"
#include "base/polling/poll_set.h"
#include "base/wake.h"
#include "http/listener.h"
#include "launcher/peers/handshake.h"
#include "net/sockets.h"

namespace kvbus::launcher {
namespace {

constexpr std::size_t handshakes_max = 128;
constexpr long connections_max = 1024;
constexpr int descriptors_kept = 256;  // for the node's files, and one more for each handshake
constexpr Duration file_check_interval = std::chrono::milliseconds{250};

// What the threads of handshakes share with the acceptor, and may keep for longer.
struct Shared {
    Shared(const std::shared_ptr<PeerTls>& tls, const LinkTimeouts& timeouts) : handshakes(tls, timeouts) {}

    // Returns who takes the connection afterwards; nobody while the node starts.
    bus::Network::OnAccepted begin_handshake(int fd) {
        const std::lock_guard lock(mutex);
        unfinished.push_back(fd);
        if (unfinished.size() > handshakes_max) {
            shutdown(unfinished.front(), SHUT_RDWR);
            unfinished.pop_front();
        }
        return take;
    }
    void end_handshake(int fd) {
        const std::lock_guard lock(mutex);
        std::erase(unfinished, fd);
    }

    Handshakes handshakes;
    std::mutex mutex;
    std::deque<int> unfinished;  // the oldest first
    bus::Network::OnAccepted take;
};

class TcpNetwork final : public PeerNetwork {
  public:
    TcpNetwork(std::shared_ptr<PeerTls> tls, std::vector<http::Listener> ports, const LinkTimeouts& timeouts)
        : tls_(std::move(tls)),
          timeouts_(timeouts),
          shared_(std::make_shared<Shared>(tls_, timeouts)),
          ports_(std::move(ports)) {}
    ~TcpNetwork() override { TcpNetwork::close_port(); }

    void start() override {
        thread_ = std::thread([this] { run(); });
    }

    void dial(const wire::TunnelRoute& route, OnDialed done) override try {
        run_in_background([shared = shared_, route, done] { done(shared->handshakes.connect(route)); });
    } catch (const std::system_error&) {
        done(nullptr);
    }

    void accept(OnAccepted take) override {
        const std::lock_guard lock(shared_->mutex);
        shared_->take = std::move(take);
    }

    void close_port() override {
        stop_.wake();
        if (thread_.joinable()) thread_.join();
        ports_.clear();
    }

  private:
    void run() {
        pthread_setname_np(pthread_self(), "peer-accept");
        for (PollSet polled;; polled.clear()) {
            polled.add(stop_.fd());
            for (const http::Listener& port : ports_)
                for (const int fd : port.fds())
                    polled.add(fd);
            polled.wait(tls_ ? file_check_interval : std::chrono::hours{1});
            if (polled.is_ready(stop_.fd())) return;
            for (const http::Listener& port : ports_)
                for (const int fd : port.fds())
                    if (polled.is_ready(fd)) accept_one(fd);
            if (tls_) tls_->reload_if_changed(monotonic_now());
        }
    }

    void accept_one(int listener) {
        Descriptor socket = accept_from(listener, descriptors_kept);
        if (!socket && (errno == EMFILE || errno == ENFILE || errno == ENOMEM))
            pause(system_failure("accept a peer").message);
        if (!socket) return;
        if (connection_count_.use_count() <= connections_max) return begin_handshake(std::move(socket));
        if (gate_.pass(monotonic_now()))
            log_warn("the peer port has " + std::to_string(connections_max) +
                     " connections, and closes further ones; let only members reach it");
    }

    void begin_handshake(Descriptor socket) {
        tune_for_peer(socket, timeouts_);
        const int fd = socket.fd();
        auto stream = std::make_unique<PeerStream>(std::move(socket), tls_, "");
        stream->counted_by = connection_count_;
        try {
            std::thread([shared = shared_, take = shared_->begin_handshake(fd),
                         stream = std::move(stream)]() mutable {
                const std::string_view wanted = shared->handshakes.answer(*stream, !take);
                shared->end_handshake(stream->fd());
                if (!wanted.empty()) take(wanted, std::move(stream));
            }).detach();
        } catch (const std::system_error& error) {
            shared_->end_handshake(fd);
            pause(std::string("cannot start a thread for a peer: ") + error.what());
        }
    }

    // Waits for a resource to become free again.
    void pause(const std::string& reason) {
        if (gate_.pass(monotonic_now())) log_warn(reason);
        std::this_thread::sleep_for(std::chrono::milliseconds{20});
    }

    std::shared_ptr<PeerTls> tls_;
    LinkTimeouts timeouts_;
    std::shared_ptr<Shared> shared_;
    std::shared_ptr<void> connection_count_ = std::make_shared<char>();
    std::vector<http::Listener> ports_;
    Wake stop_;
    LogGate gate_{std::chrono::minutes{1}};
    std::thread thread_;
};

}  // namespace

Result<std::unique_ptr<PeerNetwork>> PeerNetwork::open(const PeerOptions& options) {
    Result<std::shared_ptr<PeerTls>> tls =
        options.tls ? PeerTls::load(*options.tls) : std::shared_ptr<PeerTls>();
    if (!tls) return tls.error();
    std::vector<http::Listener> ports;
    for (const wire::TcpUrl& url : options.listen) {
        Result<http::Listener> port = http::Listener::open(url, "listen-peer-urls");
        if (!port) return port.error();
        ports.push_back(std::move(*port));
    }
    return std::unique_ptr<PeerNetwork>(
        std::make_unique<TcpNetwork>(std::move(*tls), std::move(ports), options.timeouts));
}

}  // namespace kvbus::launcher
