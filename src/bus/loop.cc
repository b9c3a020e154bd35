#include "bus/loop.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/clock.h"
#include "bus/client_endpoint.h"
#include "bus/peer_mesh.h"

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

struct Loop::State {
    State(const zmq::Context& context, const BusOptions& options)
        : clients(stats), peers(context, options, stats) {}

    void wait(Instant from, Instant deadline);
    void dispatch(Handler& handler);

    LoopStats stats;
    ClientEndpoint clients;
    PeerMesh peers;
    std::vector<Source> sources;
    PollSet polled;
    bool stopped = false;
    Instant now = monotonic_now();
    BusyGauge gauge{now};
};

Result<std::unique_ptr<Loop>> Loop::open(const BusOptions& options) {
    KV_CHECK(options.io_threads >= 1);
    const auto context = zmq::make_context(options.io_threads);
    if (!context) return context.error();
    auto state = std::make_unique<State>(*context, options);
    auto listening = state->clients.listen(*context, options.listen_client);
    if (listening) listening = state->peers.listen();
    if (!listening) return listening.error();
    return std::unique_ptr<Loop>(new Loop(std::move(state)));
}

Loop::Loop(std::unique_ptr<State> state) : state_(std::move(state)) {}
Loop::~Loop() = default;

node::Transport& Loop::transport() {
    return state_->peers;
}
node::Replies& Loop::replies() {
    return state_->clients;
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
    for (const Source& source : sources)
        polled.add(source.fd);
    polled.wait(std::min({deadline, clients.deadline(), peers.deadline()}) - from);
}

void Loop::State::dispatch(Handler& handler) {
    peers.turn(now, polled, handler);
    clients.turn(now, polled, handler);
    for (const Source& source : sources)
        if (polled.is_ready(source.fd)) source.readable();
}

LoopStats Loop::stats() const {
    LoopStats stats = state_->stats;
    stats.busy = state_->gauge.total();
    stats.busy_share = state_->gauge.share();
    return stats;
}

}  // namespace kvbus::bus
