// Notices within milliseconds that a peer's process died: its connection ended, and its port refuses a new
// one. Either alone says little, since connections break, and a dying process may still accept a connection
// or two. Safety does not rest on it. Loop thread.
#pragma once

#include <optional>

#include "base/poll_set.h"
#include "bus/connect_probe.h"
#include "node/ports.h"

namespace kvbus::bus {

class CrashDetector {
  public:
    // Only the control lane probes.
    CrashDetector(node::Lane lane, const TcpUrl& address, Duration connect_timeout)
        : probes_(lane == node::Lane::control),
          probed_(probes_ ? socket_address(address) : std::nullopt),
          connect_timeout_(connect_timeout) {}

    void probe_peer_of(int socket);  // Probes the address in use, since a peer may have several.
    void connected();
    void disconnected(Instant now);

    void poll_for(PollSet& polled) const;
    [[nodiscard]] Instant deadline() const { return next_probe_; }
    [[nodiscard]] bool has_found_crash(Instant now);  // Returns true once for each crash.

  private:
    bool probes_;
    std::optional<SocketAddress> probed_;
    Duration connect_timeout_;
    ConnectProbe probe_;
    Instant ended_at_;
    Instant next_probe_ = never;  // While a probe is pending, it counts as failed at this time.
};

}  // namespace kvbus::bus
