// The port at which a node receives from all peers: a ROUTER that never sends, or a PULL socket while older
// releases may connect (peer_sockets.h). Loop thread.
//
// At a change the other socket takes over the new connections of the same port. The port never closes, which
// peers would take for this node's death, and existing connections deliver until their senders replace them.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "bus/handler.h"
#include "bus/intake.h"
#include "bus/listener.h"
#include "bus/loop.h"

namespace kvbus::bus {

class PeerPort {
  public:
    // Counts into `stats`. Listens from the first use() on.
    PeerPort(zmq::Context context, std::string url, int io_thread, std::string secret_key,
             std::size_t queue_bytes_max, const LinkTimeouts& timeouts, LoopStats& stats);

    // Errors, after which nothing has changed: in_use, io.
    [[nodiscard]] Result<void> use(PeerSockets sockets);

    void poll_for(PollSet& polled) const;
    [[nodiscard]] Instant deadline();
    void turn(Instant now, const PollSet& polled, Handler& handler);

    [[nodiscard]] bool has_refused_handshake() const;

  private:
    struct Receiver {
        zmq::Type type;
        std::unique_ptr<Listener> listener;
        std::uint64_t parts = 0;  // Counts the parts of the current message.
    };
    void take(Instant now, Receiver& receiver, zmq::Part part, Handler& handler);

    zmq::Context context_;
    std::string url_;
    int io_thread_;
    std::string secret_key_;  // Empty without authentication.
    LinkTimeouts timeouts_;
    LoopStats& stats_;
    std::vector<Receiver> receivers_;  // Has at most one of each type. The first accepts.
    Intake intake_;
    bool is_changing_over_ = false;
};

}  // namespace kvbus::bus
