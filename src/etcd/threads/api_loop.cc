#include "etcd/threads/api_loop.h"

#include <algorithm>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>

#include "base/hash.h"
#include "base/memory/block_cache.h"
#include "base/prefetch.h"
#include "etcd/rpc/router.h"
#include "net/sockets.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;

constexpr Duration silence_max = 10s;   // A new connection must complete TLS and send within this time.
constexpr Duration stop_time_max = 7s;  // as in etcd
constexpr Duration slow_reader_timeout = 2s;
constexpr std::uint32_t turns_of_busy_connection = 64;  // A connection for a call or two takes far fewer.

// By default the kernel queues 4 MiB for each slow reader, which a cgroup counts and the budget cannot see.
int socket_unsent_max(const Quota& unsent) {
    constexpr std::size_t slow_readers = 256, least = 16 << 10, most = 128 << 10;
    return static_cast<int>(std::clamp(unsent.capacity() / slow_readers, least, most));
}

// A few connections, such as those of API servers, carry many calls each. Among thousands, most are idle.
std::size_t connections_with_buffers(const Gateway& gateway) {
    constexpr std::size_t share_of_output = 16, connections_max = 128;
    const std::size_t bytes =
        gateway.shared.unsent_bytes.capacity() / share_of_output / gateway.options.threads;
    return std::min(bytes / TlsStream::buffer_bytes, connections_max);
}

std::size_t block_cache_bytes(const Gateway& gateway) {
    constexpr std::size_t share_of_output = 32;
    return gateway.shared.unsent_bytes.capacity() / share_of_output / gateway.options.threads;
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
    gateway_.tasks.post([this, fd, tls, port] {
        accepted_.resize(std::max<std::size_t>(accepted_.size(), fd + 1));
        accepted_[fd] = std::make_unique<Accepted>(*this, fd, tls, port);
    });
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
            const TlsStream* stream = each.connection.tls();
            return stream != nullptr && stream->is_revoked_by(tls);
        });
    });
}

void ApiLoop::drain() {
    gateway_.tasks.post([this] {
        drain_by_ = monotonic_now() + stop_time_max;
        for (const auto& accepted : accepted_) {
            if (!accepted) continue;
            accepted->connection.shut_down();
            schedule(*accepted);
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
    BlockCache block_cache(block_cache_bytes(gateway_));
    while (is_running_) {
        wait();
        const Instant now = monotonic_now();
        gateway_.receive(now, polled_);
        if (now >= next_tick_) {
            tick(now);
            block_cache.limit(block_cache_bytes(gateway_));
            block_cache.expire(now);
        }
        gateway_.has_unread_input = false;
        serve_due_connections();
        gateway_.send(monotonic_now());
        report();
        busy_ += monotonic_now() - now;
    }
}

void ApiLoop::wait() {
    polled_.clear();
    gateway_.poll_for(polled_);
    const Duration timeout =
        due_.empty() ? std::min(next_tick_, gateway_.deadline()) - monotonic_now() : Duration{};
    const Duration pause = gateway_.batcher.socket_pause(connection_count_);
    const bool ignores_sockets = pause > Duration{};
    if (!ignores_sockets) polled_.add(epoll_.fd());
    polled_.wait(ignores_sockets ? std::min(timeout, pause) : timeout);
    if (!ignores_sockets && !polled_.is_ready(epoll_.fd())) return;
    for (const epoll_event& event : epoll_.ready()) {
        Accepted& accepted = *accepted_.at(event.data.fd);
        accepted.has_hung_up = (event.events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
        accepted.connection.note_readable();
        schedule(accepted);
    }
}

void ApiLoop::tick(Instant now) {
    next_tick_ = now + tick_interval;
    const Duration passed = std::max(now - std::exchange(last_tick_, now), tick_interval);
    gateway_.tick(now,
                  static_cast<std::uint64_t>(std::min(std::exchange(busy_, {}), passed) * 1000 / passed));
    const bool is_migrating = gateway_.is_migrating();
    close_if([&](Accepted& each) {
        if (now >= drain_by_ || (is_migrating && each.origin->port != PortKind::monitoring)) return true;
        if (now - each.since > silence_max && !each.connection.has_begun()) return true;
        return !each.connection.tick();
    });
    close_slow_readers(now);
}

void ApiLoop::report() {
    const std::optional<Error>& fatal = gateway_.cluster.fatal_error();
    LoopReport report{.has_begun = next_tick_ != never,
                      .is_migrating = gateway_.is_migrating(),
                      .has_leader = gateway_.cluster.has_leader(),
                      .is_drained = drain_by_ != never && connection_count_ == 0,
                      .fatal_error = fatal ? fatal->message : ""};
    if (report == reported_) return;
    reported_ = std::move(report);
    on_report_(reported_);
}

ApiLoop::Accepted::Accepted(ApiLoop& loop, int socket, const TlsContext& tls, PortKind port)
    : fd(socket), unsent(loop.gateway_.shared.unsent_bytes), connection(fd, tls, loop.host_for(*this)) {
    if (port != PortKind::monitoring) listed.emplace(loop.gateway_.shared.clients, origin->client, fd, since);
    origin->port = port;
    origin->account.flow = {hash_bytes(origin->client.host), origin->client.id};
    origin->account.streams_max = loop.gateway_.options.streams_max.value_or(usual_streams_max);
    loop.epoll_.control(EPOLL_CTL_ADD, fd, events);
}

Host ApiLoop::host_for(Accepted& accepted) {
    // The first request follows the TLS handshake.
    const auto route_request = [this, &accepted](RequestHead head, Responder& responder) {
        Origin& origin = *accepted.origin;
        if (!std::exchange(accepted.has_request, true) && accepted.connection.tls() != nullptr) {
            origin.certificate_name = accepted.connection.tls()->common_name();
            gateway_.shared.clients.note_user(
                origin.client.id, origin.certificate_name.substr(0, wire::limits::user_name_bytes_max));
        }
        return route(gateway_, std::move(head), accepted.origin, responder);
    };
    const auto wake = [this, &accepted] {
        count_unsent(accepted);
        schedule(accepted);
    };
    return {
        .route = route_request,
        .wake = wake,
        .streams_max = gateway_.options.streams_max.value_or(usual_streams_max),
        .requests = &gateway_.shared.quotas.request_bytes,
        .unsent = &gateway_.shared.unsent_bytes,
        .holds_back = [this, &accepted] { return gateway_.admission.holds_back(accepted.origin->account); },
        .drops = [this,
                  &accepted](const RequestHead& head) { return drops(gateway_, head, *accepted.origin); }};
}

void ApiLoop::schedule(Accepted& accepted) {
    if (!std::exchange(accepted.is_due, true)) due_.push_back(accepted.fd);
}

// Most of a small call's time goes to cache misses. Those of the next connection overlap with this one's
// turn.
void ApiLoop::serve_due_connections() {
    const std::vector<int> due = std::exchange(due_, {});
    const auto at = [&](std::size_t index) {
        return index < due.size() ? accepted_[due[index]].get() : nullptr;
    };
    for (std::size_t index = 0; index < due.size(); ++index) {
        if (const Accepted* later = at(index + 2)) prefetch(*later);
        if (const Accepted* next = at(index + 1)) {
            prefetch(*next->origin);
            next->connection.prefetch();
        }
        if (Accepted* accepted = at(index)) serve(*accepted);
    }
}

void ApiLoop::serve(Accepted& accepted) {
    accepted.is_due = false;
    if (++accepted.turns % turns_of_busy_connection == 0) keep_tls_buffers(accepted);
    const auto interest = accepted.connection.turn(spare_output_);
    if (!interest || (accepted.has_hung_up && !interest->readable)) {
        warn_of_handshake(accepted.connection);
        return close(accepted.fd);
    }
    count_unsent(accepted);
    const std::uint32_t events =
        EPOLLRDHUP | (interest->readable ? EPOLLIN : 0U) | (interest->writable ? EPOLLOUT : 0U);
    if (std::exchange(accepted.events, events) != events) epoll_.control(EPOLL_CTL_MOD, accepted.fd, events);
    if (!interest->is_due) return;
    schedule(accepted);
    if (accepted.connection.has_unread_input()) gateway_.has_unread_input = true;
}

void ApiLoop::keep_tls_buffers(Accepted& accepted) {
    if (accepted.keeps_buffers || buffer_keepers_ >= connections_with_buffers(gateway_)) return;
    accepted.keeps_buffers = true;
    ++buffer_keepers_;
    accepted.connection.keep_tls_buffers();
}

// Rounding down keeps small replies from touching the counter that all threads share.
void ApiLoop::count_unsent(Accepted& accepted) {
    constexpr std::size_t unit = 4 << 10;
    accepted.unsent.set(accepted.connection.unsent_bytes() / unit * unit);
    if (accepted.unsent.amount() == 0) accepted.unread_since = never;
    accepted.origin->client.bytes_unread.store(accepted.unsent.amount(), std::memory_order_relaxed);
}

void ApiLoop::close_slow_readers(Instant now) {
    const Quota& unsent = gateway_.shared.unsent_bytes;
    if (!unsent.is_scarce()) return;
    std::vector<std::pair<std::size_t, int>> slow;
    for (const auto& each : accepted_) {
        if (!each || each->unsent.amount() == 0) continue;
        each->unread_since = std::min(each->unread_since, now);
        if (now - each->unread_since >= slow_reader_timeout)
            slow.emplace_back(each->unsent.amount(), each->fd);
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
        close(fd);
    }
}

// Closing alone leaves the socket in the set while another process refers to it, as a reader of /proc does.
void ApiLoop::close(int fd) {
    epoll_.control(EPOLL_CTL_DEL, fd, 0);
    if (accepted_[fd]->keeps_buffers) --buffer_keepers_;
    accepted_[fd].reset();
    --connection_count_;
}

void ApiLoop::close_if(const std::function<bool(Accepted&)>& should_close) {
    for (const auto& each : accepted_)
        if (each && should_close(*each)) close(each->fd);
}

void ApiLoop::warn_of_handshake(const Connection& connection) {
    if (connection.tls() == nullptr || connection.tls()->handshake_failure().empty()) return;
    if (const auto others = handshake_gate_.pass(monotonic_now()))
        log_warn(
            "a client's TLS handshake failed: " + connection.tls()->handshake_failure() +
            (*others > 0 ? " (and " + std::to_string(*others) + " others since the last such line)" : ""));
}

}  // namespace kvbus::etcd
