// One connection through the tunnel, from its first byte to its last, on a thread of its own.
//
// The side that connects completes the TLS handshake, if there is TLS, and sends the line "kvbus SOCKET". The
// other side connects to that Unix socket of its node, and answers "kvbus ok", or "kvbus starting". All
// further bytes are ZeroMQ's.
//
// Always: no byte reaches a node before the other side's certificate was accepted.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/log.h"
#include "launcher/tunnel/peer_tls.h"
#include "launcher/tunnel/relay.h"
#include "net/descriptor.h"
#include "wire/local/socket_directory.h"

namespace kvbus::launcher {

// What all connections share. Any thread.
class Connector {
  public:
    // `tls` is null for http.
    Connector(wire::SocketDirectory sockets, std::shared_ptr<PeerTls> tls, const LinkTimeouts& timeouts)
        : sockets_(std::move(sockets)), tls_(std::move(tls)), timeouts_(timeouts) {}

    void carry_out(Descriptor from_node, const wire::TunnelRoute& route);
    // Calls `on_settled` once, while the socket is still open, when the handshake has succeeded or failed.
    void carry_in(Descriptor from_peer, const std::function<void()>& on_settled);

  private:
    // Of both, an error without a message is not worth a line in the log. The first returns the wanted
    // socket.
    [[nodiscard]] Result<std::string_view> admit(Stream& peer, const std::string& address);
    [[nodiscard]] Result<void> greet(Stream& peer, std::string_view socket);
    void relay_while_trusted(Stream& node, Stream& peer, etcd::TlsContext accepted_by, bool is_outgoing);
    void warn(const std::string& topic, const std::string& line);

    wire::SocketDirectory sockets_;
    std::shared_ptr<PeerTls> tls_;
    LinkTimeouts timeouts_;
    std::mutex mutex_;
    std::map<std::string, LogGate> gates_;  // by topic
};

}  // namespace kvbus::launcher
