// A connection to one endpoint: a DEALER, which libzmq connects again for as long as this lives, and its
// events in words for a person. Owned by the loop thread; nothing here blocks.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include <kvbus/error.h>

#include "zmq/socket.h"

namespace kvbus::client {

struct LinkEvent {
    bool up = false;
    std::string reason;  // when down, for a person
};

class Connection {
  public:
    // The host of `url` is an address.
    [[nodiscard]] static Result<Connection> open(const zmq::Context& context, const std::string& url);

    [[nodiscard]] zmq::Socket& socket() { return socket_; }
    [[nodiscard]] std::optional<LinkEvent> next_event();

  private:
    explicit Connection(zmq::Socket socket) : socket_(std::move(socket)) {}

    zmq::Socket socket_;
    zmq::Event::Kind last_event_ = zmq::Event::Kind::ended;
};

}  // namespace kvbus::client
