// A DEALER connected to a ROUTER over inproc. The node holds one end, and the bridge the other. Loop thread.
//
// The pair counts its messages, and never reads an empty socket: libzmq would take the reader for asleep, and
// spend three system calls on waking it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/random.h"
#include "zmq/socket.h"

namespace kvbus::bus {

class SocketPair {
  public:
    // Errors: io.
    [[nodiscard]] static Result<SocketPair> open(const zmq::Context& context) {
        const std::string url = "inproc://bridge-" + std::to_string(random_seed());
        auto router = zmq::Socket::listen(context, url, {.type = zmq::Type::router});
        if (!router) return router.error();
        auto dealer = zmq::Socket::connect(context, url, {.type = zmq::Type::dealer});
        if (!dealer) return dealer.error();
        return SocketPair(std::move(*dealer), std::move(*router));
    }

    void send(std::string message, const std::shared_ptr<zmq::Unsent>& unsent = {}) {
        KV_CHECK(dealer_.send_counted(std::move(message), unsent), "the pair has no limit");
        ++queued_;
    }

    // The bytes are valid until the next call.
    [[nodiscard]] std::optional<std::string_view> receive() {
        router_.release_received();
        if (queued_ == 0) return std::nullopt;
        --queued_;
        const auto routing_id = router_.receive(), message = router_.receive();
        KV_CHECK(routing_id && message);
        return message->bytes;
    }

    [[nodiscard]] std::size_t queued() const { return queued_; }

  private:
    SocketPair(zmq::Socket dealer, zmq::Socket router)
        : dealer_(std::move(dealer)), router_(std::move(router)) {}

    zmq::Socket dealer_;
    zmq::Socket router_;
    std::size_t queued_ = 0;
};

}  // namespace kvbus::bus
