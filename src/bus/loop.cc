#include "bus/loop.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/clock.h"
#include "bus/client_endpoint.h"
#include "bus/peer_mesh.h"
#include "bus/zap_handler.h"

namespace kvbus::bus {
namespace {

using namespace std::chrono_literals;

// How much of its time the loop does not wait, over stretches of a second.
class BusyGauge {
  public:
    explicit BusyGauge(Instant now) : stretch_begin_(now) {}

    void add(Duration busy, Instant now) {
        total_ += busy;
        in_stretch_ += busy;
        const Duration stretch = now - stretch_begin_;
        if (stretch < 1s) return;
        share_ = static_cast<double>(in_stretch_.count()) / static_cast<double>(stretch.count());
        in_stretch_ = {};
        stretch_begin_ = now;
    }

    [[nodiscard]] Duration total() const { return total_; }
    [[nodiscard]] double share() const { return share_; }

  private:
    Instant stretch_begin_;
    Duration in_stretch_{};
    Duration total_{};
    double share_ = 0;
};

struct Source {
    int fd;
    std::function<void()> readable;
};

}  // namespace

struct Loop::State final : node::Replies {
    State(const zmq::Context& context, const BusOptions& options)
        : clients(stats, options.queue_bytes_max), peers(context, options, stats) {}

    [[nodiscard]] Result<void> listen(const zmq::Context& context, const BusOptions& options);
    void send(const node::Route& route, std::string body) override {
        (is_plain(route) ? *plain : clients).send(route, std::move(body));
    }
    [[nodiscard]] bool has_room(const node::Route& route, std::size_t bytes) const override {
        return (is_plain(route) ? *plain : clients).has_room(route, bytes);
    }
    [[nodiscard]] bool take_loss(const node::Route& route) override {
        return (is_plain(route) ? *plain : clients).take_loss(route);
    }
    [[nodiscard]] std::vector<node::OpenConnection> connections() const override {
        std::vector<node::OpenConnection> all = clients.connections();
        if (plain) std::ranges::move(plain->connections(), std::back_inserter(all));
        return all;
    }
    [[nodiscard]] std::string address_of(std::uint32_t connection) const override {
        return clients.address_of(connection) + (plain ? plain->address_of(connection) : "");
    }
    [[nodiscard]] bool close(std::uint32_t connection) override {
        return clients.close(connection) || (plain && plain->close(connection));
    }
    void conserve_memory(bool conserves) override {
        clients.conserve_memory(conserves);
        if (plain) plain->conserve_memory(conserves);
    }
    [[nodiscard]] std::uint64_t buffered_bytes() const override {
        return clients.buffered_bytes() + (plain ? plain->buffered_bytes() : 0);
    }
    [[nodiscard]] bool is_plain(const node::Route& route) const { return plain && route.key_bytes == 0; }
    [[nodiscard]] bool pile_up() const override { return clients.pile_up() || (plain && plain->pile_up()); }

    void wait(Instant from, Instant deadline);
    void dispatch(Handler& handler);

    LoopStats stats;
    std::optional<ZapHandler> zap;  // with keys
    ClientEndpoint clients;
    std::unique_ptr<ClientEndpoint> plain;  // with keys, if it was asked for
    PeerMesh peers;
    std::vector<Source> sources;
    PollSet polled;
    bool stopped = false;
    Instant now = monotonic_now();
    BusyGauge gauge{now};
};

Result<void> Loop::State::listen(const zmq::Context& context, const BusOptions& options) {
    if (options.keys) {
        auto handler = ZapHandler::open(context);
        if (!handler) return handler.error();
        zap = std::move(*handler);
    }
    const std::string secret = options.keys ? options.keys->server_secret_key : "";
    Result<void> listening = clients.listen(context, options.listen_client, secret,
                                            options.client_frame_bytes_max, zap.has_value());
    if (listening) listening = peers.listen();
    if (!listening || !options.listen_plain) return listening;
    plain = std::make_unique<ClientEndpoint>(stats, options.queue_bytes_max);
    return plain->listen(context, *options.listen_plain, "", options.client_frame_bytes_max, zap.has_value());
}

Result<std::unique_ptr<Loop>> Loop::open(const BusOptions& options) {
    KV_CHECK(options.io_threads >= 1);
    const auto context = zmq::make_context(options.io_threads);
    if (!context) return context.error();
    auto state = std::make_unique<State>(*context, options);
    if (const Result<void> listening = state->listen(*context, options); !listening) return listening.error();
    return std::unique_ptr<Loop>(new Loop(std::move(state)));
}

Loop::Loop(std::unique_ptr<State> state) : state_(std::move(state)) {}
Loop::~Loop() = default;

node::Transport& Loop::transport() {
    return state_->peers;
}
node::Replies& Loop::replies() {
    return *state_;
}

void Loop::change_over() {
    state_->peers.change_over();
}

void Loop::add_source(int fd, std::function<void()> readable) {
    KV_CHECK(fd >= 0 && state_->stats.turns == 0, "sources are added before run()");
    state_->sources.push_back({fd, std::move(readable)});
}

void Loop::stop() {
    state_->stopped = true;
}

Instant Loop::now() const {
    return state_->now;
}

void Loop::run(Handler& handler) {
    State& state = *state_;
    Instant turn_end = monotonic_now();
    while (!state.stopped) {
        state.peers.update(turn_end);
        state.wait(turn_end, handler.deadline());
        const Instant turn_begin = state.now = monotonic_now();
        state.dispatch(handler);
        state.now = monotonic_now();  // handling what came in may have taken milliseconds
        handler.turn(state.now);
        ++state.stats.turns;
        turn_end = monotonic_now();
        state.gauge.add(turn_end - turn_begin, turn_end);
    }
}

void Loop::State::wait(Instant from, Instant deadline) {
    polled.clear();
    clients.poll_for(polled);
    peers.poll_for(polled);
    if (zap) {
        zap->poll_for(polled);
        deadline = std::min(deadline, zap->deadline());
    }
    if (plain) {
        plain->poll_for(polled);
        deadline = std::min(deadline, plain->deadline());
    }
    for (const Source& source : sources)
        polled.add(source.fd);
    polled.wait(std::min({deadline, clients.deadline(), peers.deadline()}) - from);
}

void Loop::State::dispatch(Handler& handler) {
    peers.turn(now, polled, handler);
    clients.turn(now, polled, handler);
    if (plain) plain->turn(now, polled, handler);
    if (zap) zap->turn(now, polled, handler);
    for (const Source& source : sources)
        if (polled.is_ready(source.fd)) source.readable();
}

LoopStats Loop::stats() const {
    LoopStats stats = state_->stats;
    if (state_->plain) stats.plain_connections = state_->plain->connection_count();
    stats.open_client_connections = state_->clients.connection_count() + stats.plain_connections;
    stats.busy = state_->gauge.total();
    stats.busy_share = state_->gauge.share();
    return stats;
}

}  // namespace kvbus::bus
