// The user on whose behalf a client makes calls. It is immutable, and shared between threads.
#pragma once

#include <memory>
#include <string>

namespace kvbus::client {

struct Identity {  // as wire::Bearer
    std::string token{};
    std::string host{};
    bool is_anonymous = false;
    bool is_stream = false;
    friend bool operator==(const Identity&, const Identity&) = default;
};

using SharedIdentity = std::shared_ptr<const Identity>;  // null: the client's own

[[nodiscard]] inline bool is_same(const SharedIdentity& a, const SharedIdentity& b) {
    return a == b || (a && b && *a == *b);
}

}  // namespace kvbus::client
