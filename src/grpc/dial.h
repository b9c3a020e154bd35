// TCP connection attempts that tell a refusal from silence, and that a signal interrupts. Any thread.
#pragma once

#include <string>

#include "base/time.h"
#include "net/descriptor.h"
#include "wire/tcp_url.h"

namespace kvbus::grpc {

// For a connection with its TLS handshake, or one small call. Either takes up to four round trips.
constexpr Duration answer_timeout = std::chrono::seconds{10};

struct Dialed {
    Descriptor socket{};  // none: the attempt has failed
    bool is_refused = false;
    std::string failure{};
};

// Tries each address of the host. Errors: closed (process/interruption.h).
[[nodiscard]] Result<Dialed> dial(const wire::TcpUrl& url, Instant deadline);

// Waits for the events of poll(), but only briefly. Returns whether one has occurred. Errors: closed.
[[nodiscard]] Result<bool> poll_socket(const Descriptor& socket, short events, Instant deadline);

}  // namespace kvbus::grpc
