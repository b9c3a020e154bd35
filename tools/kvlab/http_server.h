// The HTTP side of kvlab. Each connection has a thread, since a reply may take a minute and come in parts;
// the server of src/admin reads no bodies, and answers everybody in one thread.
//
// Always true: connections, their idle time and the body of a request are bounded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <kvbus/error.h>

#include "wire/tcp_url.h"

struct MHD_Daemon;

namespace kvbus::lab {

inline constexpr std::size_t body_bytes_max = 256 << 10;

struct Request {
    std::string method, path;
    std::string host, origin, fetch_site;  // headers; empty when absent
    std::string body;
    bool is_too_large = false;  // then the body is empty
};

struct Response {
    unsigned status = 200;
    std::string body;
    const char* type = "text/plain; charset=utf-8";
    // The parts after the body, until one is empty. It may block, and is destroyed when the client has gone.
    std::function<std::string()> more{};
};

class HttpServer {
  public:
    using Handler = std::function<Response(const Request&)>;  // called by many threads at once

    // The host is an IP address. Port 0 takes any that is free. Errors: in_use, io.
    [[nodiscard]] static Result<std::unique_ptr<HttpServer>> open(const wire::TcpUrl& address,
                                                                  Handler handler);
    ~HttpServer();
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;

    [[nodiscard]] std::uint16_t port() const;

  private:
    explicit HttpServer(Handler handler) : handler_(std::move(handler)) {}

    Handler handler_;
    MHD_Daemon* daemon_ = nullptr;
};

}  // namespace kvbus::lab
