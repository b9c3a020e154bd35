// A Link that libzmq's I/O thread carries. Loop thread.
//
// The peer listens with a ROUTER or with a PULL socket (peer_port.h). The link tries the type that matches
// this node's own port, and the other one after a failed handshake. At the change-over, PUSH carries the
// frames until a DEALER is connected, so that none is lost.
//
// With keys there are no older releases. After a failed handshake the link then tries the next of the
// cluster's public keys: while that key is renewed, the peer may have either.
//
// Each connection has a new socket, since libzmq gives up for good after a protocol error, and a random
// routing id, so that it shares none with a connection that the peer still believes alive.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include <kvbus/types.h>

#include "base/log.h"
#include "base/poll_set.h"
#include "base/time.h"
#include "bus/handler.h"
#include "bus/links/crash_detector.h"
#include "bus/links/link.h"
#include "bus/local/tunnel_route.h"
#include "bus/peer_sockets.h"
#include "bus/url.h"
#include "node/ports.h"
#include "zmq/socket.h"

namespace kvbus::bus {

class PeerLink final : public Link {
  public:
    // The host of `address` is no name. With a tunnel, only the probes go there. The first turn() connects.
    PeerLink(zmq::Context context, int io_thread, Member peer, node::Lane lane, const TcpUrl& address,
             const zmq::Curve& curve, std::optional<TunnelRoute> tunnel, const LinkTimeouts& timeouts);

    [[nodiscard]] bool send(std::string frame, node::Lane lane, std::uint64_t unsent_bytes_max) override;

    void poll_for(PollSet& polled) const override;
    [[nodiscard]] Instant deadline() const override;
    void turn(Instant now, const PollSet& polled, PeerSockets own, Handler& handler) override;

    [[nodiscard]] bool is_connected() const override { return connected_.has_value(); }
    [[nodiscard]] bool is_refused() const override { return is_refused_; }
    [[nodiscard]] bool is_connected_by_push() const override {
        return connected_ && connected_type_ == zmq::Type::push;
    }

  private:
    void connect(Instant now, PeerSockets own, const Handler& handler);
    void handshake_failed(Instant now, zmq::Event::Failure failure);
    void read_connecting(Instant now);
    void read_connected(Instant now);
    void retry(Instant now);

    zmq::Context context_;
    zmq::Options options_;  // Applies to connecting_.
    Member peer_;
    std::optional<TunnelRoute> tunnel_;
    std::string url_;
    LogGate gate_{std::chrono::minutes{1}};

    std::optional<zmq::Socket> connecting_;
    std::optional<zmq::Socket> connected_;
    std::optional<zmq::Socket> replaced_;  // Sends the rest of its queue.
    std::shared_ptr<zmq::Unsent> unsent_ = std::make_shared<zmq::Unsent>();
    std::shared_ptr<zmq::Unsent> unsent_forwarded_ = std::make_shared<zmq::Unsent>();
    zmq::Type connected_type_{};
    bool tries_other_type_ = false;
    std::string own_server_key_;  // Empty without authentication.
    std::size_t server_keys_tried_ = 0;
    int handshakes_failed_ = 0;      // Counts consecutive failures.
    zmq::Event::Failure failure_{};  // libzmq reports the cause before the connection ends.
    bool is_refused_ = false;
    int dealers_refused_ = 0;  // Counts only while the link uses PUSH.
    Instant next_connect_ = at_once;
    Instant replaced_until_ = never;

    bool logs_;  // One lane logs for both.
    CrashDetector crash_detector_;
};

}  // namespace kvbus::bus
