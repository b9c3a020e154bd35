// libzmq has no TLS. Where members authenticate by certificates, the bus therefore bridges its DEALER and
// ROUTER sockets to streams that a Network provides, and speaks libzmq's protocol on them.
//
// A Network connects, accepts and does handshakes on its own threads. The loop gets only established streams.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "net/transfer.h"
#include "wire/addresses/peer_address.h"
#include "wire/socket_directory.h"

namespace kvbus::bus {

// Belongs to one thread at a time, and never blocks.
class Stream {
  public:
    virtual ~Stream() = default;

    [[nodiscard]] virtual int fd() const = 0;
    [[nodiscard]] virtual Transfer read(std::span<char> buffer) = 0;
    [[nodiscard]] virtual Transfer write(std::string_view bytes) = 0;  // The rest must be offered again.
    [[nodiscard]] virtual bool is_revoked() = 0;                       // Checks the peer's certificate.
};

// Any thread. Each callback runs on a thread of its own, and may block.
class Network {
  public:
    using OnDialed = std::function<void(std::unique_ptr<Stream>)>;  // The stream is null after a failure.
    using OnAccepted = std::function<void(std::string_view socket, std::unique_ptr<Stream>)>;

    virtual ~Network() = default;

    virtual void dial(std::string_view socket, const wire::PeerAddress& member, OnDialed done) = 0;
    // Until this call, other members get the reply that this one is starting.
    virtual void accept(OnAccepted take) = 0;
    // `take` gets the sockets of gRPC clients, and must not block. It is not called after close_port().
    virtual void forward_clients(std::function<void(int fd)> take) = 0;
    // The other members elect a leader at once when they find the port closed.
    virtual void close_port() = 0;
};

}  // namespace kvbus::bus
