// Sockets, which never block once they exist, and name look-ups, which do. Any thread.
#pragma once

#include <string>
#include <vector>

#include <kvbus/error.h>

#include "base/network/link_timeouts.h"
#include "net/descriptor.h"
#include "wire/tcp_url.h"

namespace kvbus {

// Errors of all: io.
[[nodiscard]] Result<Descriptor> bind_unix(const std::string& path,
                                           int type);  // a stream socket also listens
[[nodiscard]] Result<Descriptor> connect_unix(const std::string& path);
// The timeout applies to each address of the host.
[[nodiscard]] Result<Descriptor> connect_tcp(const wire::TcpUrl& url,
                                             Duration timeout = LinkTimeouts{}.connect);

// No delay, and a dead host is noticed as soon as on kvd's own connections.
void tune_for_peer(const Descriptor& socket, const LinkTimeouts& timeouts = {});

// Numeric addresses. Empty: there is none.
[[nodiscard]] std::string remote_address_of(int socket);
[[nodiscard]] std::vector<std::string> addresses_of(const std::string& host);
[[nodiscard]] std::string reverse_name_of(const std::string& address);

}  // namespace kvbus
