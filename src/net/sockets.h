// Sockets, which never block once they exist, and name look-ups, which do. Any thread.
#pragma once

#include <string>
#include <vector>

#include <kvbus/error.h>

#include "base/descriptor.h"
#include "base/link_timeouts.h"
#include "wire/addresses/peer_address.h"

namespace kvbus {

// Sets errno if there is no socket. A connection stays in the queue, with EMFILE, if it would take one of the
// last `descriptors_kept` descriptors of the process. Below a limit of 1,024, fewer are kept in proportion.
[[nodiscard]] Descriptor accept_from(int listener, int descriptors_kept);

// Sets TCP_NODELAY, and detects a dead host as quickly as kvd's own connections do.
void tune_for_peer(const Descriptor& socket, const LinkTimeouts& timeouts = {});

// These return numeric addresses, or an empty result if there is none.
[[nodiscard]] std::string remote_address_of(int socket);
[[nodiscard]] std::uint16_t remote_port_of(int socket);  // 0 on a Unix socket
[[nodiscard]] std::vector<std::string> addresses_of(const std::string& host);

// Whether the two have an endpoint in common, if need be after their names have been resolved.
[[nodiscard]] bool resolve_alike(const wire::PeerAddress& one, const wire::PeerAddress& other);

}  // namespace kvbus
