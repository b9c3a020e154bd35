// Carries the node's peer traffic between its Unix sockets and the peer port. One thread accepts, and each
// connection gets another (connection.h).
//
// Always: connections that never finish a handshake cannot keep a member out, since the oldest one makes
// room.
#pragma once

#include <memory>
#include <thread>

#include <kvbus/error.h>

#include "launcher/tunnel/options.h"
#include "wire/local/socket_directory.h"

namespace kvbus::launcher {

class Tunnel {
  public:
    // Reads the certificates and listens, without a thread yet. Errors: invalid_argument, in_use, io.
    [[nodiscard]] static Result<std::unique_ptr<Tunnel>> open(const TunnelOptions& options,
                                                              const wire::SocketDirectory& sockets);
    // Closes the ports. A connection goes on until either of its sides closes.
    ~Tunnel();
    Tunnel(const Tunnel&) = delete;
    Tunnel& operator=(const Tunnel&) = delete;

    void start();

  private:
    class Acceptor;
    explicit Tunnel(std::unique_ptr<Acceptor> acceptor);

    std::unique_ptr<Acceptor> acceptor_;
    std::thread thread_;
};

}  // namespace kvbus::launcher
