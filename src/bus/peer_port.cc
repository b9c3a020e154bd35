#include "bus/peer_port.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "base/log.h"
#include "wire/limits.h"

namespace kvbus::bus {

PeerPort::PeerPort(zmq::Context context, std::string url, int io_thread, std::string secret_key,
                   std::size_t queue_bytes_max, const LinkTimeouts& timeouts, LoopStats& stats)
    : context_(std::move(context)),
      url_(std::move(url)),
      io_thread_(io_thread),
      secret_key_(std::move(secret_key)),
      timeouts_(timeouts),
      stats_(stats),
      intake_({.sender_bytes = queue_bytes_max, .bytes = queue_bytes_max}) {}

Result<void> PeerPort::use(PeerSockets sockets) {
    const zmq::Type type = sockets == PeerSockets::push_pull ? zmq::Type::pull : zmq::Type::router;
    if (std::ranges::find(receivers_, type, &Receiver::type) == receivers_.end()) {
        const Listener::Options options{.name = "peer",
                                        .port = node::Port::nodes,
                                        .socket = {.type = type,
                                                   .frame_bytes_max = wire::limits::peer_frame_bytes_max,
                                                   .io_thread = io_thread_,
                                                   .curve = {secret_key_},
                                                   .timeouts = timeouts_},
                                        .descriptors_kept = 128,
                                        .counts = {stats_.peer_connections, stats_.peer_handshakes}};
        const Listener* beside = receivers_.empty() ? nullptr : receivers_.front().listener.get();
        auto listener = Listener::open(context_, url_, options, beside);
        if (!listener) return listener.error();
        receivers_.push_back({type, std::move(*listener)});
    }
    if (receivers_.front().type == type) return {};
    std::swap(receivers_.front(), receivers_.back());
    receivers_.front().listener->limiter().set_accepting(true);
    receivers_.back().listener->limiter().set_accepting(false);
    is_changing_over_ = type == zmq::Type::router;
    return {};
}

void PeerPort::poll_for(PollSet& polled) const {
    for (const Receiver& receiver : receivers_)
        receiver.listener->poll_for(polled);
}

Instant PeerPort::deadline() {
    Instant first = intake_.empty() ? never : at_once;
    for (const Receiver& receiver : receivers_)
        first = std::min(first, receiver.listener->deadline());
    return first;
}

void PeerPort::turn(Instant now, const PollSet& polled, Handler& handler) {
    intake_.begin_turn();
    while (const auto frame = intake_.next()) {
        ++stats_.peer_frames_in;
        handler.peer_frame(monotonic_now(), frame->body, frame->route.key());
    }
    // The replaced socket is read first, because it has the older frames.
    for (auto receiver = receivers_.rbegin(); receiver != receivers_.rend(); ++receiver) {
        receiver->listener->drain(polled, [&](zmq::Part part) { take(now, *receiver, part, handler); });
        receiver->listener->look_after(now, polled, handler);
    }
    if (is_changing_over_ && !receivers_.back().listener->connections().any()) {
        is_changing_over_ = false;
        log_info("the peer port has changed over to DEALER and ROUTER; no PUSH connection is left");
    }
}

void PeerPort::take(Instant now, Receiver& receiver, zmq::Part part, Handler& handler) {
    ++receiver.parts;
    if (part.more) return;
    Connections& connections = receiver.listener->connections();
    const std::uint64_t expected = receiver.type == zmq::Type::router ? 2 : 1;  // The routing id comes first.
    if (std::exchange(receiver.parts, 0) != expected) {
        connections.log_refused_frame(now, "it has more than one part");
        return handler.bad_peer_frame();
    }
    const node::Route from = receiver.listener->route({}, false);
    const Intake::Verdict verdict = intake_.offer(from, part.bytes);
    if (verdict == Intake::Verdict::now) {
        ++stats_.peer_frames_in;
        handler.peer_frame(monotonic_now(), part.bytes, from.key());
    } else if (verdict == Intake::Verdict::refused) {
        ++stats_.peer_frames_dropped;
        ++stats_.connected_peer_frames_dropped;
        connections.log_refused_frame(now, "too many bytes wait already");
    }
}

bool PeerPort::has_refused_handshake() const {
    return receivers_.front().listener->connections().has_refused_handshake();
}

}  // namespace kvbus::bus
