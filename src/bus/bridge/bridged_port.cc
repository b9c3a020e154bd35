#include "bus/bridge/bridged_port.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "bus/bridge/join_relay.h"

namespace kvbus::bus {

BridgedPort::BridgedPort(SocketPair sockets, const BusOptions& options,
                         const std::shared_ptr<LocalListener>& joiners, LoopStats& stats)
    : sockets_(std::move(sockets)), handshake_timeout_(options.timeouts.handshake), stats_(stats) {
    options.network->accept([weak = std::weak_ptr(accepted_), joiners, timeout = handshake_timeout_](
                                std::string_view socket, std::unique_ptr<Stream> stream) {
        if (socket == wire::joiner_socket) return serve_joiner(std::move(stream), *joiners, timeout);
        if (const auto accepted = weak.lock()) (void)accepted->push(std::move(stream));
    });
}

void BridgedPort::poll_for(PollSet& polled) const {
    polled.add(accepted_->fd());
    for (const ZmtpConnection& connection : connections_)
        connection.poll_for(polled);
}

Instant BridgedPort::deadline() const {
    Instant first = never;
    for (const ZmtpConnection& connection : connections_)
        first = std::min(first, connection.deadline());
    return first;
}

void BridgedPort::turn(Instant now, const PollSet& polled, Handler& handler) {
    if (polled.is_ready(accepted_->fd())) {
        for (std::unique_ptr<Stream>& stream : accepted_->take_all()) {
            ++stats_.peer_connections;
            connections_.emplace_back(std::move(stream), ZmtpRole::router, wire::limits::peer_frame_bytes_max,
                                      now + handshake_timeout_);
        }
    }
    for (ZmtpConnection& connection : connections_) {
        const bool was_handshake_done = connection.is_handshake_done();
        connection.send();
        connection.receive(now, polled, [this](std::string frame) { sockets_.send(std::move(frame)); });
        if (connection.is_handshake_done() && !was_handshake_done) ++stats_.peer_handshakes;
        if (connection.has_protocol_error()) handler.bad_peer_frame();
        while (const auto frame = sockets_.receive()) {
            ++stats_.peer_frames_in;
            handler.peer_frame(monotonic_now(), *frame, {});
        }
    }
    connections_.remove_if([](const ZmtpConnection& connection) { return connection.is_closed(); });
}

}  // namespace kvbus::bus
