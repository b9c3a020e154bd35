// Serves HTTP with one thread and one request for each connection. Boost.Beast parses the requests, because
// loading libmicrohttpd for http::Server would slow every start of kvctl.
//
// Always true: the number of connections, the size of a request and the time to send it are bounded.
// Connections that are slow to send their requests give way to new ones.
#pragma once

#include <functional>
#include <string>

#include "http/listener.h"
#include "http/server.h"

namespace kvbus::kvctl {

// Calls `options.answer` from many threads at once, until `is_over` says so. Then it waits for those calls.
// If a body does not begin with `token`, only its start is kept, and `options.answer` must refuse it.
void serve_http(const http::Listener& listener, const http::ServerOptions& options, const std::string& token,
                const std::function<bool()>& is_over);

}  // namespace kvbus::kvctl
