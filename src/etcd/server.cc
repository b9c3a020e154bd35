#include "etcd/server.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <unordered_map>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "etcd/http/connection.h"
#include "etcd/ports.h"
#include "etcd/ranges/range_stream.h"
#include "etcd/rpc/call.h"
#include "etcd/rpc/router.h"
#include "net/sockets.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;

constexpr Duration tick_interval = 250ms;
constexpr Duration silence_max = 10s;  // of a new connection, its handshake included
constexpr Duration stop_time_max = 5s;
constexpr rlim_t descriptors_kept = 128;  // for the connections to the nodes, and files

// The kernel gives up a client that is gone, or takes no byte, after 80 s.
void tune(int fd) {
    const auto set = [fd](int level, int name, int value) {
        setsockopt(fd, level, name, &value, sizeof value);
    };
    set(IPPROTO_TCP, TCP_NODELAY, 1);
    set(SOL_SOCKET, SO_KEEPALIVE, 1);
    set(IPPROTO_TCP, TCP_KEEPIDLE, 60);
    set(IPPROTO_TCP, TCP_KEEPINTVL, 5);
    set(IPPROTO_TCP, TCP_USER_TIMEOUT, 80'000);
}

std::size_t connections_max() {
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    return std::max(files.rlim_cur / 2, files.rlim_cur - std::min(files.rlim_cur, descriptors_kept));
}

class Server {
  public:
    Server(Gateway& gateway, TlsContext tls, FileWatch tls_files, int signals)
        : gateway_(gateway), tls_(std::move(tls)), tls_files_(std::move(tls_files)), signals_(signals) {
        KV_CHECK(epoll_ >= 0);
        control(EPOLL_CTL_ADD, signals_, EPOLLIN);
        control(EPOLL_CTL_ADD, gateway_.tasks.fd(), EPOLLIN);
    }
    ~Server() {
        accepted_.clear();
        close(epoll_);
    }

    Result<void> run() {
        if (Result<void> listening = ports_.update(gateway_.is_migrating()); !listening) return listening;
        while (monotonic_now() < stop_by_ && (stop_by_ == never || !accepted_.empty())) {
            if (monotonic_now() >= next_tick_) tick();
            wait();
            for (const int fd : std::exchange(due_, {}))
                give_turn(fd);
            admit_waiting();
        }
        if (const auto& fatal = gateway_.cluster.fatal_error()) return *fatal;
        return listening_;
    }

  private:
    struct Accepted {
        std::unique_ptr<Connection> connection;
        Instant since;
        bool is_monitoring = false;
        std::optional<Origin> origin;  // from the first request on
        std::uint32_t events = EPOLLIN | EPOLLRDHUP;
        bool is_due = false;
        bool has_hung_up = false;
    };

    void control(int operation, int fd, std::uint32_t events) const {
        epoll_event event{.events = events, .data = {.fd = fd}};
        epoll_ctl(epoll_, operation, fd, &event);
    }

    void wait() {
        std::array<epoll_event, 256> events;
        const Instant deadline =
            std::min({next_tick_, gateway_.gathering.deadline(), gateway_.renewals.deadline()});
        const Duration longest =
            due_.empty() ? std::max(deadline - monotonic_now() + 1ms, Duration{}) : Duration{};
        const int count =
            epoll_wait(epoll_, events.data(), events.size(), static_cast<int>(to_milliseconds(longest)));
        for (int i = 0; i < count; ++i) {
            const int fd = events[i].data.fd;
            if (const auto known = accepted_.find(fd); known != accepted_.end()) {
                known->second.has_hung_up = (events[i].events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
                known->second.connection->note_readable();
                make_due(fd, known->second);
            } else if (fd == gateway_.tasks.fd()) {
                gateway_.tasks.run();
            } else if (fd == signals_) {
                take_signals();
            } else if (const Port* port = ports_.find(fd)) {
                accept_from(fd, *port);
            }
        }
    }

    void admit_waiting() {
        SharedLimits& limits = gateway_.limits;
        limits.stream_requests.admit_waiting([](Call& call) { call.admit(); });
        gateway_.admit_waiting(monotonic_now());
        while (!limits.unstarted_streams.empty() && limits.unstarted_streams.front()())
            limits.unstarted_streams.pop_front();
    }

    void tick() {
        const Instant now = monotonic_now();
        next_tick_ = now + tick_interval;
        gateway_.tick(now);
        const bool is_migrating = gateway_.is_migrating();
        if (stop_by_ == never) listening_ = ports_.update(is_migrating);
        // kvbus-etcd tells of a member that serves, which includes the calls that require a leader.
        const bool is_ready = !gateway_.options.sockets || gateway_.cluster.has_leader();
        if (is_ready && !std::exchange(has_told_ready_, true)) sd_notify(0, "READY=1");
        if (gateway_.cluster.fatal_error() || !listening_) stop();
        if (tls_ && tls_files_.has_settled_change(now)) reload();
        std::erase_if(accepted_, [&](const auto& each) {
            if (is_migrating && !each.second.is_monitoring) return true;
            return now - each.second.since > silence_max && !each.second.connection->has_spoken();
        });
        if (std::exchange(is_full_, false)) listen_for(EPOLLIN);
    }

    // --- connections ---

    void listen_for(std::uint32_t events) const {
        ports_.for_each_socket([&](int fd) { control(EPOLL_CTL_MOD, fd, events); });
    }

    void accept_from(int listener, const Port& port) {
        for (int count = 0; count < 64; ++count) {
            const bool has_room = accepted_.size() < connections_max_;
            const int fd = has_room ? accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC) : -1;
            if (fd >= 0) {
                add(fd, port);
            } else {
                if (!has_room || errno == EMFILE || errno == ENFILE || errno == ENOMEM) stop_accepting();
                return;
            }
        }
    }

    // Until the next tick. Clients wait in the kernel's queue.
    void stop_accepting() {
        is_full_ = true;
        listen_for(0);
        if (full_gate_.pass(monotonic_now()))
            log_warn("kvetcd has " + std::to_string(accepted_.size()) +
                     " connections and takes no more; raise the limit on open files");
    }

    void add(int fd, const Port& port) {
        tune(fd);
        Accepted& accepted = accepted_[fd];
        const Host host{.route =
                            [this, fd, &accepted](RequestHead head, Responder& responder) {
                                return route(gateway_, std::move(head), origin_of(fd, accepted), responder);
                            },
                        .wake = [this, fd, &accepted] { make_due(fd, accepted); },
                        .streams_max = gateway_.options.streams_max.value_or(usual_streams_max)};
        accepted.connection = std::make_unique<Connection>(fd, port.url.has_tls ? tls_ : nullptr, host);
        accepted.since = monotonic_now();
        accepted.is_monitoring = port.is_monitoring;
        control(EPOLL_CTL_ADD, fd, accepted.events);
    }

    const Origin& origin_of(int fd, Accepted& accepted) const {
        const TlsStream* tls = accepted.connection->tls();
        if (accepted.origin) return *accepted.origin;
        const std::string host = remote_address_of(fd);
        accepted.origin = Origin{host.empty() ? "unknown" : host.substr(0, wire::limits::name_bytes_max),
                                 tls != nullptr && gateway_.options.tls.names_users ? tls->common_name() : "",
                                 accepted.is_monitoring, std::make_shared<ReadWindow<Call>>()};
        accepted.origin->range_streams->limit_calls(
            range_streams_per_connection(gateway_.options.reply_memory_max));
        return *accepted.origin;
    }

    void make_due(int fd, Accepted& accepted) {
        if (!std::exchange(accepted.is_due, true)) due_.push_back(fd);
    }

    void give_turn(int fd) {
        const auto known = accepted_.find(fd);
        if (known == accepted_.end()) return;
        Accepted& accepted = known->second;
        accepted.is_due = false;
        const auto interest = accepted.connection->turn();
        if (!interest || (accepted.has_hung_up && !interest->readable)) {
            warn_of_handshake(*accepted.connection);
            accepted_.erase(known);
            return;
        }
        const std::uint32_t events =
            EPOLLRDHUP | (interest->readable ? EPOLLIN : 0U) | (interest->writable ? EPOLLOUT : 0U);
        if (std::exchange(accepted.events, events) != events) control(EPOLL_CTL_MOD, fd, events);
        if (interest->is_due) make_due(fd, accepted);
    }

    void warn_of_handshake(const Connection& connection) {
        if (connection.tls() == nullptr || connection.tls()->handshake_failure().empty()) return;
        if (const auto others = handshake_gate_.pass(monotonic_now()))
            log_warn("a client's TLS handshake failed: " + connection.tls()->handshake_failure() +
                     (*others > 0 ? " (and " + std::to_string(*others) + " others since the last such line)"
                                  : ""));
    }

    // --- signals ---

    void take_signals() {
        signalfd_siginfo signal{};
        while (read(signals_, &signal, sizeof signal) == sizeof signal)
            signal.ssi_signo == SIGHUP ? reload() : stop();
    }

    void reload() {
        if (!tls_) return;
        Result<TlsContext> next = make_tls_context(gateway_.options.tls);
        const bool is_whole = next.ok();
        if (!is_whole) {
            log_error("kvetcd keeps its certificates: " + next.error().message);
            next = make_tls_context(gateway_.options.tls,
                                    tls_);  // a broken renewal must not hold up a revocation
            if (!next) return;
        }
        tls_ = std::move(*next);
        std::erase_if(accepted_, [&](const auto& each) {
            const TlsStream* stream = each.second.connection->tls();
            return stream != nullptr && stream->is_revoked_by(tls_);
        });
        if (is_whole) log_info("kvetcd has read its certificates anew, for new connections");
        if (const Result<void> valid = check_dates(tls_, gateway_.options.tls); !valid)
            log_warn(valid.error().message);
    }

    void stop() {
        if (stop_by_ != never) return;
        stop_by_ = monotonic_now() + stop_time_max;
        sd_notify(0, "STOPPING=1");
        ports_.close_all();
        for (auto& [fd, accepted] : accepted_) {
            accepted.connection->shut_down();
            make_due(fd, accepted);
        }
        gateway_.end_lasting_calls();
    }

    Gateway& gateway_;
    TlsContext tls_;
    FileWatch tls_files_;
    int signals_;
    int epoll_ = epoll_create1(EPOLL_CLOEXEC);
    std::size_t connections_max_ = connections_max();
    Ports ports_{gateway_.options, [this](int fd) { control(EPOLL_CTL_ADD, fd, EPOLLIN); }};
    Result<void> listening_;
    std::unordered_map<int, Accepted> accepted_;
    std::vector<int> due_;
    bool is_full_ = false;
    bool has_told_ready_ = false;
    Instant next_tick_{};
    Instant stop_by_ = never;
    LogGate full_gate_{1min};
    LogGate handshake_gate_{10s};
};

}  // namespace

Result<void> serve(Gateway& gateway, TlsContext tls, FileWatch tls_files, int signals) {
    return Server(gateway, std::move(tls), std::move(tls_files), signals).run();
}

}  // namespace kvbus::etcd
