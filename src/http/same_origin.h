// Protects a page on loopback against cross-site requests and DNS rebinding. Pure.
#pragma once

#include <optional>
#include <string>

#include "http/server.h"

namespace kvbus::http {

// These headers keep the page from contacting other hosts, and other pages from framing or embedding it.
inline const Headers same_origin_headers = {
    {"Content-Security-Policy", "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"X-Content-Type-Options", "nosniff"},
    {"Cache-Control", "no-store"}};

// Accepts localhost, ::1 and 127.x.x.x, but no name that only begins like these.
[[nodiscard]] bool is_loopback_address(const wire::TcpUrl& url);

// Returns the reason, if any, to refuse the request. The port in Host may be any, so that `ssh -L` works. A
// link from elsewhere may open the page itself.
[[nodiscard]] std::optional<std::string> foreign_origin_of(const Request& request,
                                                           const std::string& program);

}  // namespace kvbus::http
