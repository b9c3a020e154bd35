#include "launcher/peers/peer_network.h"

#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <pthread.h>

#include "base/background.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/poll_set.h"
#include "base/wake.h"
#include "http/listener.h"
#include "launcher/peers/handshake.h"
#include "net/sockets.h"

namespace kvbus::launcher {
namespace {

constexpr std::size_t handshakes_max = 128;
constexpr long connections_max = 1024;
constexpr int descriptors_kept = 256;  // For the node's files, and one more for each handshake.
constexpr Duration file_check_interval = std::chrono::milliseconds{250};

constexpr char tls_first_byte = 0x16, http2_first_byte = 'P';

struct PeerListener {
    http::Listener listener;
    bool has_tls;
};

// Returns 0 if none arrives in time.
char peek_first_byte(const Descriptor& socket, Duration timeout) {
    PollSet polled;
    polled.add(socket.fd());
    polled.wait(timeout);
    char byte = 0;
    return recvfrom(socket.fd(), &byte, 1, MSG_PEEK, nullptr, nullptr) == 1 ? byte : '\0';
}

// What the threads of handshakes share with the acceptor, and may keep for longer.
struct Shared {
    Shared(const std::shared_ptr<PeerTls>& certificates, const PeerOptions& given)
        : tls(certificates), options(given), handshakes(certificates, given) {}

    // An http port takes TLS too, since `member update` may name https before the member restarts.
    void serve(Descriptor socket, bool has_tls, std::shared_ptr<void> counted_by,
               const bus::Network::OnAccepted& taker) {
        const char first = has_tls ? tls_first_byte : peek_first_byte(socket, options.timeouts.handshake);
        if (first == 0 || (first == http2_first_byte && options.forwards_clients)) {
            end_handshake(socket.fd());
            const std::lock_guard lock(mutex);
            if (first != 0 && take_client) take_client(socket.release());
            return;
        }
        auto stream =
            std::make_unique<PeerStream>(std::move(socket), first == tls_first_byte ? tls : nullptr, "");
        stream->counted_by = std::move(counted_by);
        const std::string_view wanted = handshakes.answer(*stream, !taker);
        end_handshake(stream->fd());
        if (!wanted.empty()) taker(wanted, std::move(stream));
    }

    // Returns the callback that takes the connection afterwards, which is empty while the node starts.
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

    const std::shared_ptr<PeerTls> tls;
    const PeerOptions options;
    Handshakes handshakes;
    std::mutex mutex;
    std::deque<int> unfinished;  // The oldest handshake is first.
    bus::Network::OnAccepted take;
    std::function<void(int fd)> take_client;
};

class TcpNetwork final : public PeerNetwork {
  public:
    TcpNetwork(const std::shared_ptr<PeerTls>& tls, std::vector<PeerListener> ports,
               const PeerOptions& options)
        : shared_(std::make_shared<Shared>(tls, options)), ports_(std::move(ports)) {}
    ~TcpNetwork() override { TcpNetwork::close_port(); }

    [[nodiscard]] etcd::CertificateExpiry certificate_expiry() const override {
        return shared_->tls ? shared_->tls->expiry() : etcd::CertificateExpiry{};
    }

    void start() override {
        KV_CHECK(!thread_.joinable(), "only one thread accepts, and reloads the certificates");
        thread_ = std::thread([this] { run(); });
    }

    void dial(std::string_view socket, const wire::PeerAddress& member, OnDialed done) override try {
        run_in_background(
            [shared = shared_, socket, member, done] { done(shared->handshakes.connect(socket, member)); });
    } catch (const std::system_error&) {
        done(nullptr);
    }

    void accept(OnAccepted take) override {
        const std::lock_guard lock(shared_->mutex);
        shared_->take = std::move(take);
    }

    void forward_clients(std::function<void(int fd)> take) override {
        const std::lock_guard lock(shared_->mutex);
        shared_->take_client = std::move(take);
    }

    void close_port() override {
        TcpNetwork::forward_clients({});
        stop_.wake();
        if (thread_.joinable()) thread_.join();
        ports_.clear();
    }

  private:
    void run() {
        pthread_setname_np(pthread_self(), "peer-accept");
        for (PollSet polled;; polled.clear()) {
            polled.add(stop_.fd());
            for (const PeerListener& port : ports_)
                for (const int fd : port.listener.fds())
                    polled.add(fd);
            polled.wait(shared_->tls ? file_check_interval : std::chrono::hours{1});
            if (polled.is_ready(stop_.fd())) return;
            for (const PeerListener& port : ports_)
                for (const int fd : port.listener.fds())
                    if (polled.is_ready(fd)) accept_one(fd, port.has_tls);
            if (shared_->tls) shared_->tls->reload_if_changed(monotonic_now());
        }
    }

    void accept_one(int listener, bool has_tls) {
        Descriptor socket = accept_from(listener, descriptors_kept);
        if (!socket && (errno == EMFILE || errno == ENFILE || errno == ENOMEM))
            pause(system_failure("accept a peer").message);
        if (!socket) return;
        if (connection_count_.use_count() <= connections_max)
            return begin_handshake(std::move(socket), has_tls);
        if (gate_.pass(monotonic_now()))
            log_warn("the peer port has " + std::to_string(connections_max) +
                     " connections, and closes further ones; let only members reach it");
    }

    void begin_handshake(Descriptor socket, bool has_tls) {
        tune_for_peer(socket, shared_->options.timeouts);
        const int fd = socket.fd();
        try {
            std::thread(&Shared::serve, shared_, std::move(socket), has_tls, connection_count_,
                        shared_->begin_handshake(fd))
                .detach();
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

    std::shared_ptr<Shared> shared_;
    std::shared_ptr<void> connection_count_ = std::make_shared<char>();
    std::vector<PeerListener> ports_;
    Wake stop_;
    LogGate gate_{std::chrono::minutes{1}};
    std::thread thread_;
};

}  // namespace

Result<std::unique_ptr<PeerNetwork>> PeerNetwork::open(const PeerOptions& options) {
    Result<std::shared_ptr<PeerTls>> tls =
        options.tls ? PeerTls::load(*options.tls) : std::shared_ptr<PeerTls>();
    if (!tls) return tls.error();
    std::vector<PeerListener> ports;
    for (const EtcdUrl& url : options.listen) {
        KV_CHECK(!url.has_tls || *tls != nullptr, "an https port would accept peers without TLS");
        Result<http::Listener> port = http::Listener::open(url, options.listen, "listen-peer-urls");
        if (!port) return port.error();
        ports.push_back({std::move(*port), url.has_tls});
    }
    return std::unique_ptr<PeerNetwork>(std::make_unique<TcpNetwork>(*tls, std::move(ports), options));
}

}  // namespace kvbus::launcher
