// TCP connection attempts that distinguish a refusal from a timeout, and that signals interrupt. Any thread.
#pragma once

#include <string>

#include "base/time.h"
#include "net/descriptor.h"
#include "wire/tcp_url.h"

namespace kvbus::grpc {

// This limits a connection with its TLS handshake, or one small call. Either takes up to four round trips.
constexpr Duration answer_timeout = std::chrono::seconds{10};

struct Dialed {
    Descriptor socket{};  // It is invalid if the attempt has failed.
    bool is_refused = false;
    std::string failure{};
};

// Tries each address of the host. Errors: closed (process/interruption.h).
[[nodiscard]] Result<Dialed> dial(const wire::TcpUrl& url, Instant deadline);
[[nodiscard]] Dialed dial_unix(const std::string& path);

// Waits for the events of poll(), but only briefly. Returns whether one has occurred. Errors: closed.
[[nodiscard]] Result<bool> poll_socket(const Descriptor& socket, short events, Instant deadline);

}  // namespace kvbus::grpc
