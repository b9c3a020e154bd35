// The connection over which this node sends one lane's frames to one peer. Loop thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/poll_set.h"
#include "bus/handler.h"
#include "bus/peer_sockets.h"
#include "wire/addresses/peer_address.h"

namespace kvbus::bus {

constexpr Duration reconnect_pause = std::chrono::milliseconds{20};
constexpr Duration failure_pause = std::chrono::milliseconds{200};
constexpr int queued_chunks_max = 4;  // Chunks are bounded by their number, other frames by their bytes.

class Link {
  public:
    virtual ~Link() = default;

    // Returns false if the frame was dropped.
    [[nodiscard]] virtual bool send(std::string frame, node::Lane lane, std::uint64_t unsent_bytes_max) = 0;
    virtual void flush() {}
    virtual void dial_in_future(const wire::PeerAddress& /*address*/) {}  // An open connection stays.

    virtual void poll_for(PollSet& polled) const = 0;
    [[nodiscard]] virtual Instant deadline() const = 0;
    virtual void turn(Instant now, const PollSet& polled, PeerSockets own, Handler& handler) = 0;

    [[nodiscard]] virtual bool is_connected() const = 0;
    // Whether the peer does not know this node's key.
    [[nodiscard]] virtual bool is_refused() const { return false; }
    [[nodiscard]] virtual bool is_connected_by_push() const { return false; }
};

}  // namespace kvbus::bus
