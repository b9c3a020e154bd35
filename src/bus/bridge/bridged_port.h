// The ROUTER that receives from all peers, bridged to the streams that a Network accepts. Loop thread.
//
// Invariant: an iteration handles all that it has read, so excess input waits in the peer's socket.
#pragma once

#include <list>
#include <memory>

#include "base/mailbox.h"
#include "bus/bridge/socket_pair.h"
#include "bus/bridge/zmtp_connection.h"
#include "bus/local/local_port.h"
#include "bus/loop.h"

namespace kvbus::bus {

class BridgedPort {
  public:
    // Nodes that join become clients of `joiners`. Counts into `stats`.
    BridgedPort(SocketPair sockets, const BusOptions& options, const std::shared_ptr<LocalListener>& joiners,
                LoopStats& stats);

    void poll_for(PollSet& polled) const;
    [[nodiscard]] Instant deadline() const;
    void turn(Instant now, const PollSet& polled, Handler& handler);

  private:
    using Accepted = Mailbox<std::unique_ptr<Stream>>;

    SocketPair sockets_;
    Duration handshake_timeout_;
    LoopStats& stats_;
    std::shared_ptr<Accepted> accepted_ = std::make_shared<Accepted>(SIZE_MAX);  // The Network has a limit.
    std::list<ZmtpConnection> connections_;
};

}  // namespace kvbus::bus
