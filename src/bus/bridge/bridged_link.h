// A Link whose DEALER the loop thread itself bridges to a Stream.
#pragma once

#include <memory>
#include <optional>

#include "base/mailbox.h"
#include "bus/bridge/socket_pair.h"
#include "bus/bridge/zmtp_connection.h"
#include "bus/links/crash_detector.h"
#include "bus/links/link.h"

namespace kvbus::bus {

class BridgedLink final : public Link {
  public:
    struct Target {
        NodeId id;
        wire::PeerAddress address;
    };

    BridgedLink(zmq::Context context, Network& network, Target peer, node::Lane lane,
                const LinkTimeouts& timeouts);

    [[nodiscard]] bool send(std::string frame, node::Lane lane, std::uint64_t unsent_bytes_max) override;
    void flush() override;
    void dial_in_future(const wire::PeerAddress& address) override { peer_.address = address; }

    void poll_for(PollSet& polled) const override;
    [[nodiscard]] Instant deadline() const override;
    void turn(Instant now, const PollSet& polled, PeerSockets own, Handler& handler) override;

    [[nodiscard]] bool is_connected() const override { return sockets_.has_value(); }

  private:
    using Dialed = Mailbox<std::unique_ptr<Stream>>;

    void take_dialed(Instant now);
    void receive(Instant now, const PollSet& polled);
    void dial_later(Instant now);

    zmq::Context context_;
    Network& network_;
    Target peer_;
    Duration handshake_timeout_;
    CrashDetector crash_detector_;
    std::shared_ptr<Dialed> dialed_ = std::make_shared<Dialed>(1);
    Instant next_dial_ = at_once;
    Duration dial_pause_ = reconnect_pause;
    // Each connection gets new sockets after its handshake, so that no stale frame is sent.
    std::optional<SocketPair> sockets_;
    std::optional<ZmtpConnection> connection_;
    std::shared_ptr<zmq::Unsent> unsent_ = std::make_shared<zmq::Unsent>();
    std::shared_ptr<zmq::Unsent> unsent_forwarded_ = std::make_shared<zmq::Unsent>();
};

}  // namespace kvbus::bus
