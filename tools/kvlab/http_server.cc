#include "kvlab/http_server.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include <microhttpd.h>
#include <netdb.h>

namespace kvbus::lab {
namespace {

constexpr unsigned connections_max = 128;
constexpr unsigned idle_seconds_max = 120;           // longer than a search
constexpr std::size_t dropped_bytes_max = 64 << 20;  // of a body that is too large; then its connection ends

// The page can ask no other host for anything, and no other page can frame it or take its files.
constexpr std::pair<const char*, const char*> response_headers[] = {
    {"Content-Security-Policy", "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"X-Content-Type-Options", "nosniff"},
    {"Cache-Control", "no-store"}};

struct Upload {
    std::string body;
    std::size_t bytes = 0;
};

ssize_t next_part(void* context, std::uint64_t /*position*/, char* buffer, std::size_t room) {
    Response& response = *static_cast<Response*>(context);
    if (response.body.empty()) response.body = response.more();
    if (response.body.empty()) return MHD_CONTENT_READER_END_OF_STREAM;
    const std::size_t bytes = response.body.copy(buffer, room);
    response.body.erase(0, bytes);
    return static_cast<ssize_t>(bytes);
}

MHD_Result queue(MHD_Connection* connection, Response response) {
    constexpr std::size_t part_bytes = 16 << 10;
    const unsigned status = response.status;
    const char* type = response.type;
    const auto forget = [](void* context) { delete static_cast<Response*>(context); };
    MHD_Response* made = response.more
                             ? MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, part_bytes, next_part,
                                                                 new Response(std::move(response)), forget)
                             : MHD_create_response_from_buffer(response.body.size(), response.body.data(),
                                                               MHD_RESPMEM_MUST_COPY);
    if (made == nullptr) return MHD_NO;
    MHD_add_response_header(made, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    for (const auto& [name, value] : response_headers)
        MHD_add_response_header(made, name, value);
    const MHD_Result queued = MHD_queue_response(connection, status, made);
    MHD_destroy_response(made);
    return queued;
}

// Called when the head is there, for each part of the body, and at the end.
MHD_Result on_request(void* handler, MHD_Connection* connection, const char* path, const char* method,
                      const char* /*version*/, const char* part, std::size_t* part_bytes, void** context) {
    if (*context == nullptr) {
        *context = new Upload;
        return MHD_YES;
    }
    Upload& upload = *static_cast<Upload*>(*context);
    if (const std::size_t bytes = std::exchange(*part_bytes, 0); bytes > 0) {
        upload.bytes += bytes;
        if (upload.bytes <= body_bytes_max) upload.body.append(part, bytes);
        return upload.bytes <= dropped_bytes_max ? MHD_YES : MHD_NO;
    }
    const auto header = [&](const char* name) -> std::string {
        const char* value = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
        return value == nullptr ? "" : value;
    };
    const bool is_too_large = upload.bytes > body_bytes_max;
    const Request request{method,
                          path,
                          header("Host"),
                          header("Origin"),
                          header("Sec-Fetch-Site"),
                          is_too_large ? "" : std::move(upload.body),
                          is_too_large};
    return queue(connection, (*static_cast<HttpServer::Handler*>(handler))(request));
}

void on_completed(void* /*unused*/, MHD_Connection* /*connection*/, void** context,
                  MHD_RequestTerminationCode /*why*/) {
    delete static_cast<Upload*>(std::exchange(*context, nullptr));
}

}  // namespace

Result<std::unique_ptr<HttpServer>> HttpServer::open(const wire::TcpUrl& address, Handler handler) {
    const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    if (getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) != 0)
        return Error{Code::io, "'" + address.host + "' is no IP address"};
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, freeaddrinfo);

    std::unique_ptr<HttpServer> server(new HttpServer(std::move(handler)));
    const unsigned flags = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD |
                           (address.ipv6 ? MHD_USE_IPv6 : MHD_NO_FLAG);
    server->daemon_ =
        MHD_start_daemon(flags, address.port, nullptr, nullptr, on_request, &server->handler_,  //
                         MHD_OPTION_SOCK_ADDR, found->ai_addr,                                  //
                         MHD_OPTION_CONNECTION_LIMIT, connections_max,                          //
                         MHD_OPTION_CONNECTION_TIMEOUT, idle_seconds_max,                       //
                         MHD_OPTION_NOTIFY_COMPLETED, on_completed, nullptr,                    //
                         MHD_OPTION_END);
    if (server->daemon_ == nullptr)
        return Error{errno == EADDRINUSE ? Code::in_use : Code::io, std::strerror(errno)};
    return server;
}

HttpServer::~HttpServer() {
    if (daemon_ != nullptr) MHD_stop_daemon(daemon_);
}

std::uint16_t HttpServer::port() const {
    return MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_BIND_PORT)->port;
}

}  // namespace kvbus::lab
