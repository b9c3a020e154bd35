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
    std::string reason;                // when down, for a person
    bool is_refused = false;           // for its key, or for lack of one; libzmq does not try again
    bool is_handshake_failed = false;  // it may take another of the cluster's keys
};

// All empty for a client without a key.
struct OwnKey {
    std::string path;  // of its file, for messages
    std::string public_key;
    std::string secret_key;
};

class Connection {
  public:
    // The host of `url` is an address.
    [[nodiscard]] static Result<Connection> open(const zmq::Context& context, const std::string& url,
                                                 const OwnKey& own, const std::string& cluster_key,
                                                 const LinkTimeouts& timeouts);

    [[nodiscard]] zmq::Socket& socket() { return socket_; }
    [[nodiscard]] std::optional<LinkEvent> next_event();

  private:
    Connection(zmq::Socket socket, std::string key_path)
        : socket_(std::move(socket)), key_path_(std::move(key_path)) {}
    [[nodiscard]] LinkEvent failed_handshake(bool is_reported);

    zmq::Socket socket_;
    std::string key_path_;
    zmq::Event::Failure failure_{};
    zmq::Event::Kind last_event_ = zmq::Event::Kind::ended;
};

}  // namespace kvbus::client
