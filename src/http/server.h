// The one wrapper of libmicrohttpd. A server either listens with a thread for each connection, or is driven
// by its owner's event loop.
//
// Invariant: connections and the bodies of requests are bounded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <kvbus/error.h>

#include "wire/tcp_url.h"

struct MHD_Daemon;

namespace kvbus::http {

struct Request {
    std::string method, path;
    std::string host, origin, fetch_site;  // headers; empty when absent
    std::string body;
    bool is_too_large = false;             // then the body is empty
    std::vector<std::string> arguments{};  // the names in the query
};

using Headers = std::vector<std::pair<const char*, const char*>>;

struct Response {
    unsigned status = 200;
    std::string body;
    const char* type = "text/plain; charset=utf-8";
    // The parts after the body, until one is empty. It may block, and is destroyed when the client has gone.
    std::function<std::string()> more{};
    Headers headers{};
};

struct ServerOptions {
    std::function<Response(const Request&)> answer;
    unsigned connections_max = 128;
    std::size_t body_bytes_max = 0;
    std::size_t dropped_bytes_max = 64 << 20;  // An oversized body beyond this closes the connection.
    Headers headers{};                         // added to every response
    std::function<void(int fd, bool is_open)> on_connection{};  // only for driven()
};

class Server {
  public:
    // Calls `answer` from many threads at once. The host is an IP address, and port 0 takes any free port.
    // Errors: in_use, io.
    [[nodiscard]] static Result<std::unique_ptr<Server>> listen(const wire::TcpUrl& address,
                                                                ServerOptions options);
    // Has no thread and no listening socket. It parses leniently, since some health checks send no Host
    // header; so it suits only read-only pages with one request a connection.
    [[nodiscard]] static std::unique_ptr<Server> driven(ServerOptions options, std::size_t head_bytes_max);
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    [[nodiscard]] std::uint16_t port() const;  // only after listen()

    // The following functions are only for a server from driven().
    void add(int fd);                     // takes over a socket
    void run();                           // does not block
    [[nodiscard]] int fd() const;         // readable when run() is due
    [[nodiscard]] bool has_work() const;  // run() is due anyway

  private:
    explicit Server(ServerOptions options) : options_(std::move(options)) {}

    ServerOptions options_;
    MHD_Daemon* daemon_ = nullptr;
};

}  // namespace kvbus::http
