// A connection to the HTTP side of a node, on loopback, that can say anything. Its deadlines are ones that
// only a failure reaches. One thread at a time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/time.h"

namespace kvbus::admin::test {

enum class Loopback : std::uint8_t { ipv4, ipv6 };

class HttpConnection {
  public:
    explicit HttpConnection(std::uint16_t port, Loopback loopback = Loopback::ipv4);
    ~HttpConnection();
    HttpConnection(HttpConnection&& other) noexcept;
    HttpConnection& operator=(HttpConnection&&) = delete;

    bool send(std::string_view bytes) const;  // false when the other side has closed
    // All that comes until it closes; with "<broken off>" behind it when a reset or the deadline ends it.
    [[nodiscard]] std::string receive() const;
    [[nodiscard]] bool is_closed_within(Duration time) const;  // before it says anything

  private:
    int fd_;
};

// What comes after a request with this first line and these further ones: head and body.
[[nodiscard]] std::string ask(std::uint16_t port, std::string_view request = "GET /health HTTP/1.1",
                              std::string_view lines = "Host: n1\r\nConnection: close\r\n",
                              Loopback loopback = Loopback::ipv4);

}  // namespace kvbus::admin::test
