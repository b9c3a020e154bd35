#include "admin/http_server.h"

#include <string>
#include <utility>

#include "base/clock.h"

namespace kvbus::admin {
namespace {

constexpr std::size_t head_bytes_max = 16 << 10;
constexpr std::size_t body_bytes_max = 64 << 10;  // No page needs a body, so it is dropped.

bool has_argument(const std::string& query, const std::string& name) {
    const std::string arguments = "&" + query + "&";
    return arguments.find("&" + name + "&") != std::string::npos ||
           arguments.find("&" + name + "=") != std::string::npos;
}

http::Response respond_to(const http::Request& request, const Published& published) {
    if (request.is_too_large) return {413, "the request is too large\n"};
    const Question question{request.method, request.path, has_argument(request.query, "verbose")};
    Answer page = answer(monotonic_now(), question, published);
    http::Response response{static_cast<unsigned>(page.status), std::move(page.body), page.type};
    if (page.status == 405) response.headers = {{"Allow", "GET, HEAD"}};
    return response;
}

}  // namespace

Result<std::unique_ptr<http::Server>> serve_pages(const wire::TcpUrl& address, const Published& published,
                                                  const Limits& limits) {
    auto listener = http::Listener::open(address);
    if (!listener.ok()) return listener.error();
    http::ServerOptions options{
        .answer = [&published](const http::Request& request) { return respond_to(request, published); },
        .may_block = false,
        .connections_max = limits.connections,
        .eviction_age = {},
        .transfer_time_max = limits.connection_time,
        .head_bytes_max = head_bytes_max,
        .body_bytes_max = body_bytes_max,
        .keeps_body = [](std::string_view) { return false; },
        .dropped_bytes_max = body_bytes_max};
    return std::make_unique<http::Server>(std::move(*listener), std::move(options));
}

}  // namespace kvbus::admin
