// Answers libzmq's authentication requests (ZAP, rfc.zeromq.org/spec/27). Loop thread.
//
// The answer for an unknown key is held back for a moment, since the entry that adds the key may be on its
// way to this node. libzmq serves other connections meanwhile.
//
// The user id of a connection is its key and its host, back to back. At the port without keys it is the host.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "base/poll_set.h"
#include "bus/handler.h"
#include "zmq/socket.h"

namespace kvbus::bus {

class ZapHandler {
  public:
    // Must be called before any port of the context listens. Error: io.
    [[nodiscard]] static Result<ZapHandler> open(const zmq::Context& context);
    [[nodiscard]] static std::string_view domain_of(node::Port port);

    void poll_for(PollSet& polled) const { polled.add(socket_.fd()); }
    [[nodiscard]] Instant deadline();
    void turn(Instant now, const PollSet& polled, Handler& handler);

  private:
    struct Question {
        std::string routing_id;
        std::string id;
        std::string domain;
        std::string host;
        std::string key;
        Instant since;
    };

    explicit ZapHandler(zmq::Socket socket) : socket_(std::move(socket)) {}

    [[nodiscard]] std::optional<Question> receive(Instant now);
    [[nodiscard]] bool decide(Instant now, const Question& question, bool may_wait, Handler& handler);
    void answer(const Question& question, std::string_view status);

    zmq::Socket socket_;
    std::deque<Question> held_;
    Instant next_check_{};
};

}  // namespace kvbus::bus
