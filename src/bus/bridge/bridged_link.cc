#include "bus/bridge/bridged_link.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"

namespace kvbus::bus {

BridgedLink::BridgedLink(zmq::Context context, Network& network, Target peer, node::Lane lane,
                         const LinkTimeouts& timeouts)
    : context_(std::move(context)),
      network_(network),
      peer_(std::move(peer)),
      handshake_timeout_(timeouts.handshake),
      crash_detector_(lane, peer_.address.primary, timeouts.connect) {}

bool BridgedLink::send(std::string frame, node::Lane lane, std::uint64_t unsent_bytes_max) {
    const auto& unsent = lane == node::Lane::forwarded ? unsent_forwarded_ : unsent_;
    if (!sockets_ || unsent->bytes >= unsent_bytes_max) return false;
    if (lane == node::Lane::bulk && sockets_->queued() > queued_chunks_max) return false;
    sockets_->send(std::move(frame), unsent);
    return true;
}

void BridgedLink::flush() {
    if (connection_) connection_->send([this] { return sockets_->receive(); });
}

void BridgedLink::poll_for(PollSet& polled) const {
    crash_detector_.poll_for(polled);
    if (connection_) return connection_->poll_for(polled);
    polled.add(dialed_->fd());
}

Instant BridgedLink::deadline() const {
    return std::min(crash_detector_.deadline(), connection_ ? connection_->deadline() : next_dial_);
}

void BridgedLink::turn(Instant now, const PollSet& polled, PeerSockets /*own*/, Handler& handler) {
    if (!connection_ && polled.is_ready(dialed_->fd())) take_dialed(now);
    if (connection_) receive(now, polled);
    if (crash_detector_.has_found_crash(now)) handler.peer_lost(monotonic_now(), peer_.id);
    if (now < next_dial_) return;
    next_dial_ = never;
    network_.dial(wire::peer_socket, peer_.address, [dialed = dialed_](std::unique_ptr<Stream> stream) {
        (void)dialed->push(std::move(stream));
    });
}

void BridgedLink::take_dialed(Instant now) {
    for (std::unique_ptr<Stream>& stream : dialed_->take_all()) {
        if (!stream) return dial_later(now);
        crash_detector_.probe_peer_of(stream->fd());
        connection_.emplace(std::move(stream), ZmtpRole::dealer, 0, now + handshake_timeout_);
    }
}

// The peer sends nothing after its handshake.
void BridgedLink::receive(Instant now, const PollSet& polled) {
    connection_->receive(now, polled, [](const std::string&) {});
    if (connection_->is_closed()) return dial_later(now);
    if (sockets_ || !connection_->is_handshake_done()) return;
    Result<SocketPair> sockets = SocketPair::open(context_);
    if (!sockets) return dial_later(now);
    sockets_ = std::move(*sockets);
    dial_pause_ = reconnect_pause;
    crash_detector_.connected();
}

void BridgedLink::dial_later(Instant now) {
    if (is_connected()) crash_detector_.disconnected(now);
    connection_.reset();
    sockets_.reset();
    next_dial_ = now + dial_pause_;
    dial_pause_ = std::min(2 * dial_pause_, failure_pause);
}

}  // namespace kvbus::bus
