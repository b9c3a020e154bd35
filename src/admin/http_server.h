// The HTTP side of a node, for those who watch over it: it answers what pages.h has. It has a thread of its
// own and is never on the path of a request: it reads what the loop thread published.
//
// Always: whoever connects is served, however many or slow others are. A connection is for one request, and
// lasts 5 s at most; when 64 are open, the oldest makes room for the next. Each takes 16 KiB of memory for
// the head of its request, so that all together stay below 2 MiB. A body is dropped, and ends its connection
// when it has more than 64 KiB. No connection holds up the destructor.
#pragma once

#include <memory>

#include <kvbus/error.h>

#include "admin/pages.h"
#include "http/server.h"
#include "wire/tcp_url.h"

namespace kvbus::admin {

struct Limits {
    std::size_t connections = 64;
    Duration connection_time = std::chrono::seconds{5};  // from accept to the end of the response
};

// Errors: in_use, io. `published` must outlive the server.
[[nodiscard]] Result<std::unique_ptr<http::Server>> serve_pages(const wire::TcpUrl& address,
                                                                const Published& published,
                                                                const Limits& limits = {});

}  // namespace kvbus::admin
