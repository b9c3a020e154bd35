// Which requests come from a program's own page. Any page in the same browser can send requests to loopback,
// and can have a name of its own point there. Pure functions.
#pragma once

#include <optional>
#include <string>

#include "http/server.h"

namespace kvbus::http {

// The page can ask no other host for anything, and no other page can frame it or take its files.
inline const Headers same_origin_headers = {
    {"Content-Security-Policy", "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"X-Content-Type-Options", "nosniff"},
    {"Cache-Control", "no-store"}};

// localhost, ::1 or 127.x.x.x. A name that only begins like one of these is none.
[[nodiscard]] bool is_loopback_address(const wire::TcpUrl& url);

// Why the request is refused; nothing when it is not. The port in Host may be any, so that `ssh -L` works.
// A link from elsewhere may open the page itself.
[[nodiscard]] std::optional<std::string> foreign_origin_of(const Request& request,
                                                           const std::string& program);

}  // namespace kvbus::http
