#include "etcd/threads/api_loop.h"

#include <algorithm>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>

#include "base/clock.h"
#include "base/hash.h"
#include "etcd/rpc/router.h"
#include "net/sockets.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;

constexpr Duration silence_max = 10s;  // A new connection must complete TLS and send within this time.
constexpr Duration stop_time_max = 5s;
constexpr Duration slow_reader_timeout = 2s;

// By default the kernel queues 4 MiB for each slow reader, which a cgroup counts and the budget cannot see.
int socket_unsent_max(const Quota& unsent) {
    constexpr std::size_t slow_readers = 256, least = 16 << 10, most = 128 << 10;
    return static_cast<int>(std::clamp(unsent.capacity() / slow_readers, least, most));
}

// After 80 s, the kernel closes the connection of a client that is gone or reads nothing.
void tune(int fd, const Quota& unsent) {
    const auto set = [fd](int level, int name, int value) {
        setsockopt(fd, level, name, &value, sizeof value);
    };
    set(IPPROTO_TCP, TCP_NODELAY, 1);
    set(SOL_SOCKET, SO_KEEPALIVE, 1);
    set(IPPROTO_TCP, TCP_KEEPIDLE, 60);
    set(IPPROTO_TCP, TCP_KEEPINTVL, 5);
    set(IPPROTO_TCP, TCP_USER_TIMEOUT, 80'000);
    set(IPPROTO_TCP, TCP_NOTSENT_LOWAT, socket_unsent_max(unsent));
}

}  // namespace

ApiLoop::ApiLoop(SharedState& shared, const NodeLink& link, std::function<void(const LoopReport&)> on_report)
    : gateway_(shared, link, monotonic_now), on_report_(std::move(on_report)), thread_([this] { run(); }) {}

void ApiLoop::add(int fd, const TlsContext& tls, PortKind port) {
    ++connection_count_;
    tune(fd, gateway_.shared.unsent_bytes);
    gateway_.tasks.post([this, fd, tls, port] { adopt(fd, tls, port); });
}

void ApiLoop::update_view(std::function<void(ClusterView&)> update) {
    gateway_.tasks.post([this, update = std::move(update)] {
        update(gateway_.cluster);
        if (next_tick_ != never) next_tick_ = at_once;
    });
}

void ApiLoop::begin() {
    gateway_.tasks.post([this] { next_tick_ = at_once; });
}

void ApiLoop::close_revoked(const TlsContext& tls) {
    gateway_.tasks.post([this, tls] {
        close_if([&](const Accepted& each) {
            const TlsStream* stream = each.connection->tls();
            return stream != nullptr && stream->is_revoked_by(tls);
        });
    });
}

void ApiLoop::drain() {
    gateway_.tasks.post([this] {
        drain_by_ = monotonic_now() + stop_time_max;
        for (auto& [fd, accepted] : accepted_) {
            accepted.connection->shut_down();
            schedule(fd, accepted);
        }
        gateway_.end_long_lived_calls();
    });
}

void ApiLoop::join() {
    gateway_.tasks.post([this] { is_running_ = false; });
    thread_.join();
}

// --- the loop's thread -------------------------------------------------------------------------------------

void ApiLoop::run() {
    pthread_setname_np(pthread_self(), "api");
    while (is_running_) {
        wait();
        const Instant now = monotonic_now();
        gateway_.receive(now, polled_);
        if (now >= next_tick_) tick(now);
        gateway_.has_unread_input = false;
        for (const int fd : std::exchange(due_, {}))
            serve_connection(fd);
        gateway_.send(monotonic_now());
        report();
        busy_ += monotonic_now() - now;
    }
}

void ApiLoop::wait() {
    polled_.clear();
    polled_.add(epoll_.fd());
    gateway_.poll_for(polled_);
    polled_.wait(due_.empty() ? std::min(next_tick_, gateway_.deadline()) - monotonic_now() : Duration{});
    if (!polled_.is_ready(epoll_.fd())) return;
    for (const epoll_event& event : epoll_.ready()) {
        const int fd = event.data.fd;
        const auto known = accepted_.find(fd);
        if (known == accepted_.end()) continue;
        known->second.has_hung_up = (event.events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
        known->second.connection->note_readable();
        schedule(fd, known->second);
    }
}

void ApiLoop::tick(Instant now) {
    next_tick_ = now + tick_interval;
    const Duration passed = std::max(now - std::exchange(last_tick_, now), tick_interval);
    gateway_.tick(now,
                  static_cast<std::uint64_t>(std::min(std::exchange(busy_, {}), passed) * 1000 / passed));
    const bool is_migrating = gateway_.is_migrating();
    close_if([&](const Accepted& each) {
        if (now >= drain_by_ || (is_migrating && each.port != PortKind::monitoring)) return true;
        if (now - each.since > silence_max && !each.connection->has_begun()) return true;
        return !each.connection->tick();
    });
    close_slow_readers(now);
}

void ApiLoop::report() {
    const std::optional<Error>& fatal = gateway_.cluster.fatal_error();
    LoopReport report{.has_begun = next_tick_ != never,
                      .is_migrating = gateway_.is_migrating(),
                      .has_leader = gateway_.cluster.has_leader(),
                      .is_drained = drain_by_ != never && accepted_.empty(),
                      .fatal_error = fatal ? fatal->message : ""};
    if (report == reported_) return;
    reported_ = std::move(report);
    on_report_(reported_);
}

void ApiLoop::adopt(int fd, const TlsContext& tls, PortKind port) {
    Accepted& accepted = accepted_.try_emplace(fd, gateway_.shared.unsent_bytes).first->second;
    const auto route_request = [this, &accepted](RequestHead head, Responder& responder) {
        return route(gateway_, std::move(head), origin_of(accepted), responder);
    };
    const auto wake = [this, fd, &accepted] {
        count_unsent(accepted);
        schedule(fd, accepted);
    };
    const auto drops_request = [this, &accepted](const RequestHead& head) {
        return drops(gateway_, head, origin_of(accepted));
    };
    const Host host{
        .route = route_request,
        .wake = wake,
        .streams_max = gateway_.options.streams_max.value_or(usual_streams_max),
        .requests = &gateway_.shared.quotas.request_bytes,
        .unsent = &gateway_.shared.unsent_bytes,
        .holds_back = [this,
                       &accepted] { return gateway_.admission.holds_back(*origin_of(accepted).account); },
        .drops = drops_request};
    accepted.connection = std::make_unique<Connection>(fd, tls, host);
    accepted.since = monotonic_now();
    accepted.port = port;
    if (port != PortKind::monitoring) accepted.listed.emplace(gateway_.shared.clients, fd, accepted.since);
    epoll_.control(EPOLL_CTL_ADD, fd, accepted.events);
}

const Origin& ApiLoop::origin_of(Accepted& accepted) const {
    if (accepted.origin) return *accepted.origin;
    Origin& origin = accepted.origin.emplace(Origin{.port = accepted.port});
    if (accepted.listed) origin.client = accepted.listed->record();
    origin.host = origin.client->host;
    origin.account->flow = {hash_bytes(origin.host), origin.client->id};
    origin.account->streams_max = gateway_.options.streams_max.value_or(usual_streams_max);
    const TlsStream* tls = accepted.connection->tls();
    if (tls != nullptr) origin.certificate_name = tls->common_name();
    gateway_.shared.clients.note_user(origin.client->id,
                                      origin.certificate_name.substr(0, wire::limits::user_name_bytes_max));
    return *accepted.origin;
}

void ApiLoop::schedule(int fd, Accepted& accepted) {
    if (!std::exchange(accepted.is_due, true)) due_.push_back(fd);
}

void ApiLoop::serve_connection(int fd) {
    const auto known = accepted_.find(fd);
    if (known == accepted_.end()) return;
    Accepted& accepted = known->second;
    accepted.is_due = false;
    const auto interest = accepted.connection->turn();
    if (!interest || (accepted.has_hung_up && !interest->readable)) {
        warn_of_handshake(*accepted.connection);
        connection_count_ -= accepted_.erase(fd);
        return;
    }
    count_unsent(accepted);
    const std::uint32_t events =
        EPOLLRDHUP | (interest->readable ? EPOLLIN : 0U) | (interest->writable ? EPOLLOUT : 0U);
    if (std::exchange(accepted.events, events) != events) epoll_.control(EPOLL_CTL_MOD, fd, events);
    if (!interest->is_due) return;
    schedule(fd, accepted);
    if (accepted.connection->has_unread_input()) gateway_.has_unread_input = true;
}

// Rounding down keeps small replies from touching the counter that all threads share.
void ApiLoop::count_unsent(Accepted& accepted) {
    constexpr std::size_t unit = 4 << 10;
    accepted.unsent.set(accepted.connection->unsent_bytes() / unit * unit);
    if (accepted.unsent.amount() == 0) accepted.unread_since = never;
    if (accepted.listed) accepted.listed->record()->bytes_unread.set(accepted.unsent.amount());
}

void ApiLoop::close_slow_readers(Instant now) {
    const Quota& unsent = gateway_.shared.unsent_bytes;
    if (!unsent.is_scarce()) return;
    std::vector<std::pair<std::size_t, int>> slow;
    for (auto& [fd, accepted] : accepted_) {
        if (accepted.unsent.amount() > 0) accepted.unread_since = std::min(accepted.unread_since, now);
        if (now - accepted.unread_since >= slow_reader_timeout)
            slow.emplace_back(accepted.unsent.amount(), fd);
    }
    if (!unsent.is_exhausted()) return;
    std::ranges::sort(slow, std::greater{});
    for (const auto& [bytes, fd] : slow) {
        // Other stuck readers would take a smaller gain at once, and leave nothing to those who read.
        if (unsent.used() <= unsent.capacity() / 2) return;
        if (slow_reader_gate_.pass(now))
            log_warn("the client at " + remote_address_of(fd) + " is disconnected: its " +
                     std::to_string(bytes >> 10) +
                     " KiB of unread replies hold memory that other clients wait for");
        connection_count_ -= accepted_.erase(fd);
    }
}

void ApiLoop::close_if(const std::function<bool(const Accepted&)>& should_close) {
    connection_count_ -=
        std::erase_if(accepted_, [&](const auto& each) { return should_close(each.second); });
}

void ApiLoop::warn_of_handshake(const Connection& connection) {
    if (connection.tls() == nullptr || connection.tls()->handshake_failure().empty()) return;
    if (const auto others = handshake_gate_.pass(monotonic_now()))
        log_warn(
            "a client's TLS handshake failed: " + connection.tls()->handshake_failure() +
            (*others > 0 ? " (and " + std::to_string(*others) + " others since the last such line)" : ""));
}

}  // namespace kvbus::etcd
