// One request to the HTTP side of a node, on loopback.
#pragma once

#include <string>
#include <string_view>

#include "bus/support/raw_connection.h"

namespace kvbus::admin::test {

using bus::test::Loopback;
using bus::test::RawConnection;

// What comes after a request with this first line and these further ones: head and body.
[[nodiscard]] inline std::string ask(std::uint16_t port, std::string_view request = "GET /health HTTP/1.1",
                                     std::string_view lines = "Host: n1\r\nConnection: close\r\n",
                                     Loopback loopback = Loopback::ipv4) {
    const auto connection = RawConnection::try_connect(port, loopback);
    if (!connection) return "<refused>";
    connection->send(std::string(request) + "\r\n" + std::string(lines) + "\r\n");
    return connection->receive_all();
}

}  // namespace kvbus::admin::test
