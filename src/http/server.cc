#include "http/server.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include <microhttpd.h>
#include <netdb.h>

#include "base/check.h"

namespace kvbus::http {
namespace {

constexpr unsigned idle_seconds_max = 120;

struct Upload {
    std::string body;
    std::size_t bytes = 0;
};

ssize_t next_part(void* context, std::uint64_t /*position*/, char* buffer, std::size_t capacity) {
    Response& response = *static_cast<Response*>(context);
    if (response.body.empty()) response.body = response.more();
    if (response.body.empty()) return MHD_CONTENT_READER_END_OF_STREAM;
    const std::size_t bytes = response.body.copy(buffer, capacity);
    response.body.erase(0, bytes);
    return static_cast<ssize_t>(bytes);
}

MHD_Result queue(MHD_Connection* connection, Response response, Headers headers) {
    constexpr std::size_t part_bytes = 16 << 10;
    const unsigned status = response.status;
    headers.emplace(headers.begin(), MHD_HTTP_HEADER_CONTENT_TYPE, response.type);
    headers.insert(headers.end(), response.headers.begin(), response.headers.end());
    const auto forget = [](void* context) { delete static_cast<Response*>(context); };
    MHD_Response* made = response.more
                             ? MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, part_bytes, next_part,
                                                                 new Response(std::move(response)), forget)
                             : MHD_create_response_from_buffer(response.body.size(), response.body.data(),
                                                               MHD_RESPMEM_MUST_COPY);
    if (made == nullptr) return MHD_NO;
    for (const auto& [name, value] : headers)
        MHD_add_response_header(made, name, value);
    const MHD_Result queued = MHD_queue_response(connection, status, made);
    MHD_destroy_response(made);
    return queued;
}

MHD_Result add_argument(void* request, MHD_ValueKind /*kind*/, const char* name, const char* /*value*/) {
    static_cast<Request*>(request)->arguments.emplace_back(name);
    return MHD_YES;
}

void on_connection(void* options, MHD_Connection* connection, void** /*context*/,
                   MHD_ConnectionNotificationCode code) {
    const int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    static_cast<const ServerOptions*>(options)->on_connection(fd, code == MHD_CONNECTION_NOTIFY_STARTED);
}

// libmicrohttpd calls this after the headers, for each part of the body, and at the end.
MHD_Result on_request(void* of_server, MHD_Connection* connection, const char* path, const char* method,
                      const char* /*version*/, const char* part, std::size_t* part_bytes, void** context) {
    if (*context == nullptr) {
        *context = new Upload;
        return MHD_YES;
    }
    const auto& options = *static_cast<const ServerOptions*>(of_server);
    Upload& upload = *static_cast<Upload*>(*context);
    if (const std::size_t bytes = std::exchange(*part_bytes, 0); bytes > 0) {
        upload.bytes += bytes;
        if (upload.bytes <= options.body_bytes_max) upload.body.append(part, bytes);
        return upload.bytes <= options.dropped_bytes_max ? MHD_YES : MHD_NO;
    }
    const auto header = [&](const char* name) -> std::string {
        const char* value = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
        return value == nullptr ? "" : value;
    };
    const bool is_too_large = upload.bytes > options.body_bytes_max;
    Request request{method,
                    path,
                    header("Host"),
                    header("Origin"),
                    header("Sec-Fetch-Site"),
                    is_too_large ? "" : std::move(upload.body),
                    is_too_large};
    MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, add_argument, &request);
    return queue(connection, options.answer(request), options.headers);
}

void on_completed(void* /*unused*/, MHD_Connection* /*connection*/, void** context,
                  MHD_RequestTerminationCode /*why*/) {
    delete static_cast<Upload*>(std::exchange(*context, nullptr));
}

}  // namespace

Result<std::unique_ptr<Server>> Server::listen(const wire::TcpUrl& address, ServerOptions options) {
    const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    if (getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) != 0)
        return Error{Code::io, "'" + address.host + "' is no IP address"};
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, freeaddrinfo);

    std::unique_ptr<Server> server(new Server(std::move(options)));
    const unsigned flags = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD |
                           (address.ipv6 ? MHD_USE_IPv6 : MHD_NO_FLAG);
    server->daemon_ =
        MHD_start_daemon(flags, address.port, nullptr, nullptr, on_request, &server->options_,  //
                         MHD_OPTION_SOCK_ADDR, found->ai_addr,                                  //
                         MHD_OPTION_CONNECTION_LIMIT, server->options_.connections_max,         //
                         MHD_OPTION_CONNECTION_TIMEOUT, idle_seconds_max,                       //
                         MHD_OPTION_NOTIFY_COMPLETED, on_completed, nullptr,                    //
                         MHD_OPTION_END);
    if (server->daemon_ == nullptr)
        return Error{errno == EADDRINUSE ? Code::in_use : Code::io, std::strerror(errno)};
    return server;
}

std::unique_ptr<Server> Server::driven(ServerOptions options, std::size_t head_bytes_max) {
    std::unique_ptr<Server> server(new Server(std::move(options)));
    ServerOptions* own = &server->options_;
    server->daemon_ =
        MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET, 0, nullptr, nullptr, on_request, own,  //
                         MHD_OPTION_CONNECTION_LIMIT, own->connections_max,                               //
                         MHD_OPTION_CONNECTION_MEMORY_LIMIT, head_bytes_max,                              //
                         MHD_OPTION_NOTIFY_CONNECTION, on_connection, own,                                //
                         MHD_OPTION_NOTIFY_COMPLETED, on_completed, nullptr,                              //
#if MHD_VERSION >= 0x00097701
                         MHD_OPTION_CLIENT_DISCIPLINE_LVL, -3,
#endif
                         MHD_OPTION_END);
    KV_CHECK(server->daemon_ != nullptr, "starting libmicrohttpd: out of file descriptors or memory");
    return server;
}

Server::~Server() {
    if (daemon_ != nullptr) MHD_stop_daemon(daemon_);
}

std::uint16_t Server::port() const {
    return MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_BIND_PORT)->port;
}

void Server::add(int fd) {
    const sockaddr unknown{};
    MHD_add_connection(daemon_, fd, &unknown, sizeof unknown);  // It closes the socket on failure.
}

void Server::run() {
    MHD_run(daemon_);
}

int Server::fd() const {
    return MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
}

bool Server::has_work() const {
    unsigned long long wait_ms = 0;
    return MHD_get_timeout(daemon_, &wait_ms) == MHD_YES;
}

}  // namespace kvbus::http
