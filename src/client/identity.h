// The user on whose behalf a client makes calls. It is immutable, and shared between threads.
#pragma once

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>

#include "base/time.h"
#include "wire/client_frames.h"

namespace kvbus::client {

struct Identity {  // as wire::Bearer
    std::string token{};
    std::string host{};
    bool is_anonymous = false;
    bool is_stream = false;
    std::uint32_t connection = 0;
    std::uint32_t port = 0;
    std::string certificate{};
    bool is_by_certificate = false;
    bool may_be_root = false;

    [[nodiscard]] wire::Bearer bearer() const {
        return {token, host,        is_anonymous,      is_stream,  connection,
                port,  certificate, is_by_certificate, may_be_root};
    }
    friend bool operator==(const Identity&, const Identity&) = default;
};

// The call of a gateway's client, on whose behalf requests are made. None of them outlives it.
struct Scope {
    Instant deadline = never;
    std::stop_token stop{};  // After requesting it, call note_cancellation().
};

using SharedIdentity = std::shared_ptr<const Identity>;  // null: the client's own

[[nodiscard]] inline bool is_same(const SharedIdentity& a, const SharedIdentity& b) {
    return a == b || (a && b && *a == *b);
}

}  // namespace kvbus::client
