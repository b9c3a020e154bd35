// Lets a server run a Client inside its own event loop, and reach a node in its own process.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/frame_pipe.h"
#include "base/poll_set.h"
#include "base/time.h"

namespace kvbus::client {

// A part of an event loop. Each turn calls these functions in this order, and waits after the second one.
class Driven {
  public:
    virtual ~Driven() = default;

    virtual void poll_for(PollSet& polled) = 0;
    [[nodiscard]] virtual Instant deadline() const = 0;
    virtual void receive(Instant now, const PollSet& polled) = 0;
    virtual void send(Instant now) = 0;

    // Of requests that a node in this process has not read yet.
    [[nodiscard]] virtual std::size_t unread_bytes() const { return 0; }
};

// Returns a pipe to an endpoint without blocking, or null if no endpoint will ever be reachable again.
using PipeDialer = std::function<std::shared_ptr<FramePipe>(const std::string& url)>;

struct Hosting {
    bool has_own_thread = true;
    PipeDialer dial{};                    // Without one, the client uses ZeroMQ.
    PipeDialer dial_etcd_url{};           // With one, endpoints may also be http:// and https://.
    std::optional<std::uint64_t> seed{};  // Only a simulation sets it.
    bool is_lossless =
        false;  // `dial` reaches one node in this process, which drops no request and no reply.
};

}  // namespace kvbus::client
