// Connection attempts that distinguish a refusal from a timeout, and that signals interrupt. Any thread.
#pragma once

#include <string>

#include "base/descriptor.h"
#include "base/time.h"
#include "wire/tcp_url.h"

namespace kvbus {

struct Dialed {
    Descriptor socket{};  // It is invalid if the attempt has failed.
    bool is_refused = false;
    std::string failure{};
};

// Tries each address of the host, each for at most `address_timeout`. Errors: closed
// (process/interruption.h).
[[nodiscard]] Result<Dialed> dial(const wire::TcpUrl& url, Instant deadline,
                                  Duration address_timeout = std::chrono::hours{24});
[[nodiscard]] Dialed dial_unix(const std::string& path);  // An abstract name begins with a zero byte.

// Waits for the events of poll(), but only briefly. Returns whether one has occurred. Errors: closed.
[[nodiscard]] Result<bool> poll_socket(const Descriptor& socket, short events, Instant deadline);

}  // namespace kvbus
