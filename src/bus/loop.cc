#include "bus/loop.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/clock.h"
#include "bus/bridge/bridged_port.h"
#include "bus/client_endpoint.h"
#include "bus/local/local_port.h"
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

// The first one is the main port. The routes of each other one have its caller as their key.
std::vector<ClientEndpoint::Port> client_ports(const BusOptions& options) {
    std::vector<ClientEndpoint::Port> ports;
    if (options.sockets && options.sockets->path.empty()) return ports;
    if (options.sockets) {
        for (const std::string_view name : {wire::gateway_socket, wire::root_socket, wire::joiner_socket})
            if (options.network == nullptr || name == wire::root_socket)
                ports.push_back({.url = options.sockets->url_of(name), .caller = name});
        return ports;
    }
    ports.push_back({text_of(options.listen_client), options.keys ? options.keys->server_secret_key : ""});
    if (options.listen_plain) ports.push_back({text_of(*options.listen_plain)});
    return ports;
}

}  // namespace

struct Loop::State final : node::Replies {
    struct ClientPort {
        std::string_view caller;
        std::unique_ptr<ClientEndpoint> endpoint;
    };

    State(const zmq::Context& context, const BusOptions& options)
        : local(std::make_unique<LocalPort>(stats, options.queue_bytes_max)),
          network(options.network),
          peers(context, options, stats) {}

    [[nodiscard]] Result<void> listen(const zmq::Context& context, const BusOptions& options);
    void send(const node::Route& route, std::string body) override {
        endpoint_of(route).send(route, std::move(body));
    }
    [[nodiscard]] bool has_room(const node::Route& route, std::size_t bytes) const override {
        return endpoint_of(route).has_room(route, bytes);
    }
    [[nodiscard]] bool is_open(const node::Route& route) const override {
        return endpoint_of(route).is_open(route);
    }
    [[nodiscard]] bool take_loss(const node::Route& route) override {
        return endpoint_of(route).take_loss(route);
    }
    [[nodiscard]] std::vector<node::OpenConnection> connections() const override {
        std::vector<node::OpenConnection> all = local->connections();
        for (const ClientPort& port : clients)
            std::ranges::move(port.endpoint->connections(), std::back_inserter(all));
        return all;
    }
    [[nodiscard]] std::string address_of(std::uint32_t connection) const override {
        std::string address = local->address_of(connection);
        for (const ClientPort& port : clients)
            address += port.endpoint->address_of(connection);
        return address;
    }
    [[nodiscard]] bool close(std::uint32_t connection) override {
        return local->close(connection) || std::ranges::any_of(clients, [&](const ClientPort& port) {
                   return port.endpoint->close(connection);
               });
    }
    void conserve_memory(bool conserves) override {
        for (const ClientPort& port : clients)
            port.endpoint->conserve_memory(conserves);
    }
    [[nodiscard]] std::uint64_t buffered_bytes() const override {
        std::uint64_t bytes = local->buffered_bytes();
        for (const ClientPort& port : clients)
            bytes += port.endpoint->buffered_bytes();
        return bytes;
    }
    [[nodiscard]] bool pile_up() const override {
        return local->pile_up() ||
               std::ranges::any_of(clients, [](const ClientPort& port) { return port.endpoint->pile_up(); });
    }
    [[nodiscard]] node::Replies& endpoint_of(const node::Route& route) const {
        if (route.is_in_process) return *local;
        const auto other =
            std::ranges::find(clients.begin() + 1, clients.end(), route.key(), &ClientPort::caller);
        return *(other == clients.end() ? clients.front() : *other).endpoint;
    }

    void wait(Instant from, Instant deadline);
    void dispatch(Instant now, Handler& handler);

    LoopStats stats;
    std::optional<ZapHandler> zap;    // with keys
    std::vector<ClientPort> clients;  // see client_ports()
    std::unique_ptr<LocalPort> local;
    Network* network;
    std::optional<BridgedPort> bridged_port;  // with a network
    PeerMesh peers;
    std::vector<Source> sources;
    PollSet polled;
    bool stopped = false;
    BusyGauge gauge{monotonic_now()};
};

Result<void> Loop::State::listen(const zmq::Context& context, const BusOptions& options) {
    if (options.keys) {
        auto handler = ZapHandler::open(context);
        if (!handler) return handler.error();
        zap = std::move(*handler);
    }
    for (const ClientEndpoint::Port& port : client_ports(options)) {
        auto endpoint = std::make_unique<ClientEndpoint>(stats, options.queue_bytes_max, options.timeouts);
        Result<void> listening =
            endpoint->listen(context, port, options.client_frame_bytes_max, zap.has_value());
        if (listening) {
            clients.push_back({port.caller, std::move(endpoint)});
        } else if (network != nullptr) {
            log_warn("the filesystem of the data directory does not take the Unix socket " + port.url +
                     ", so kvctl cannot reach this member; name another directory with --socket-dir");
        } else {
            return listening;
        }
    }
    if (network == nullptr) return peers.listen();
    Result<SocketPair> sockets = SocketPair::open(context);
    if (!sockets) return sockets.error();
    bridged_port.emplace(std::move(*sockets), options, local->listener(), stats);
    return {};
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

const std::shared_ptr<LocalListener>& Loop::local_listener() const {
    return state_->local->listener();
}

void Loop::limit_queues(std::uint64_t bytes) {
    state_->local->limit_queue(bytes);
    for (const State::ClientPort& port : state_->clients)
        port.endpoint->limit_queue(bytes);
}

void Loop::flush() {
    state_->peers.flush();
    state_->local->flush();
}

void Loop::publish(Revision revision) {
    state_->local->publish(revision);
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

void Loop::run(Handler& handler) {
    State& state = *state_;
    Instant turn_end = monotonic_now();
    while (!state.stopped) {
        state.peers.update(turn_end);
        state.wait(turn_end, handler.deadline());
        const Instant turn_begin = monotonic_now();
        state.dispatch(turn_begin, handler);
        handler.turn(monotonic_now());
        flush();
        ++state.stats.turns;
        turn_end = monotonic_now();
        state.gauge.add(turn_end - turn_begin, turn_end);
    }
    state.local->shut_down();
    if (state.network != nullptr) state.network->close_port();
    state.bridged_port.reset();
}

void Loop::State::wait(Instant from, Instant deadline) {
    polled.clear();
    peers.poll_for(polled);
    local->poll_for(polled);
    deadline = std::min(deadline, local->deadline());
    if (bridged_port) {
        bridged_port->poll_for(polled);
        deadline = std::min(deadline, bridged_port->deadline());
    }
    if (zap) {
        zap->poll_for(polled);
        deadline = std::min(deadline, zap->deadline());
    }
    for (const ClientPort& port : clients) {
        port.endpoint->poll_for(polled);
        deadline = std::min(deadline, port.endpoint->deadline());
    }
    for (const Source& source : sources)
        polled.add(source.fd);
    polled.wait(std::min(deadline, peers.deadline()) - from);
}

void Loop::State::dispatch(Instant now, Handler& handler) {
    if (bridged_port) bridged_port->turn(now, polled, handler);
    peers.turn(now, polled, handler);
    local->turn(now, polled, handler);
    for (const ClientPort& port : clients)
        port.endpoint->turn(now, polled, handler);
    if (zap) zap->turn(now, polled, handler);
    for (const Source& source : sources)
        if (polled.is_ready(source.fd)) source.readable();
}

std::uint64_t Loop::send_failures(NodeId peer) const {
    return state_->peers.send_failures(peer);
}

LoopStats Loop::stats() const {
    LoopStats stats = state_->stats;
    for (const State::ClientPort& port : state_->clients) {
        stats.open_client_connections += port.endpoint->connection_count();
        const bool is_plain = &port != &state_->clients.front() && port.caller.empty();
        if (is_plain) stats.plain_connections = port.endpoint->connection_count();
    }
    stats.busy = state_->gauge.total();
    stats.busy_share = state_->gauge.share();
    return stats;
}

}  // namespace kvbus::bus
