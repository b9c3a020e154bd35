// A bare TCP connection that can say anything, and the few words of ZMTP 3.0 that tests need to say by hand.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/descriptor.h"
#include "base/time.h"

namespace kvbus::bus::test {

[[nodiscard]] std::string zmtp_greeting();  // NULL mechanism
// The one command of its handshake.
[[nodiscard]] std::string zmtp_ready(std::string_view socket_type, std::string_view identity = {});
[[nodiscard]] std::string zmtp_frame(std::string_view bytes, bool more);  // of a message

enum class Loopback : std::uint8_t { ipv4, ipv6 };

// A connection to a loopback port, whether or not anybody accepts it. It does not wait.
[[nodiscard]] Descriptor knock(std::uint16_t port);

// Its deadlines are ones that only a failure reaches.
class RawConnection {
  public:
    explicit RawConnection(std::uint16_t port);  // connects to loopback
    [[nodiscard]] static std::optional<RawConnection> try_connect(std::uint16_t port, Loopback loopback);

    // To a listening socket, as a connecting one of this type. Until it is done libzmq takes no messages.
    [[nodiscard]] bool shake_hands(std::string_view socket_type, std::string_view identity = {});
    // Exchanges greetings and returns the READY command of the other side; empty when there is none.
    [[nodiscard]] std::string read_ready();
    bool send(std::string_view bytes) const;              // false when the other side has closed
    [[nodiscard]] std::string receive(std::size_t size);  // less at the end of the stream
    std::size_t send_some(std::string_view bytes) const;  // as many as the other side takes at once
    std::size_t skip_some(std::size_t bytes_max) const;   // takes in what is there, and throws it away
    [[nodiscard]] bool closed_by_peer();                  // waits for it, and reads what comes before
    void reset();                                         // closes with a RST
    // All that comes until it closes; with "<broken off>" behind it when a reset or the deadline ends it.
    [[nodiscard]] std::string receive_all() const;
    [[nodiscard]] bool is_closed_within(Duration time) const;  // before it says anything

  private:
    friend class RawListener;
    explicit RawConnection(Descriptor socket);
    Descriptor socket_;
};

// "ROUTER" or "PULL", as the socket at this port says in its handshake.
[[nodiscard]] std::string socket_type_at(std::uint16_t port);

class RawListener {
  public:
    explicit RawListener(std::uint16_t port, int backlog = 4096);

    [[nodiscard]] RawConnection accept();
    // The next connection that shakes hands as a DEALER does with a ROUTER; others are passed over.
    [[nodiscard]] RawConnection accept_dealer();
    // Both connections of a peer, one for each lane, in no particular order.
    [[nodiscard]] std::array<RawConnection, 2> accept_peer() { return {accept_dealer(), accept_dealer()}; }

  private:
    Descriptor socket_;
};

}  // namespace kvbus::bus::test
