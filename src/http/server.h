// The HTTP/1 server of a member's pages, of kvlab and of `kvctl ui`. Its own thread reads all requests.
// etcd's API has another one (etcd/http), which shares its ports with HTTP/2.
//
// Invariants:
// - A connection serves one request. The number of connections, their memory and their time are bounded.
// - Connections that are slow to send their requests give way to new ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/time.h"
#include "http/listener.h"

namespace kvbus::http {

struct Request {
    std::string method, path, query;
    std::string host, origin, fetch_site;  // headers; empty when absent
    std::string body{};
    bool is_too_large = false;  // then the body is incomplete
};

using Headers = std::vector<std::pair<const char*, const char*>>;

struct Response {
    unsigned status = 200;
    std::string body;
    const char* type = "text/plain; charset=utf-8";
    // The parts after the body, until one is empty. It needs ServerOptions::may_block, and is destroyed when
    // the client has gone.
    std::function<std::string()> more{};
    Headers headers{};
};

struct ServerOptions {
    std::function<Response(const Request&)> answer;
    bool may_block = true;  // Each call of `answer` gets a thread. Otherwise it runs on the server's.
    std::size_t connections_max = 128;
    // At that limit, the oldest connection whose answer is not running is closed once it has this age.
    Duration eviction_age = std::chrono::milliseconds{500};
    // Counted from the accept. After an answer that may block, each part of the response has this time anew.
    Duration transfer_time_max = std::chrono::seconds{20};
    // It also limits a chunk header or trailer. A browser sends the cookies of all other servers on its host.
    std::size_t head_bytes_max = 64 << 10;
    std::size_t body_bytes_max = 0;
    // Gets the start of a body. Once it returns false, the request is answered, and the rest is dropped.
    std::function<bool(std::string_view)> keeps_body = [](std::string_view) { return true; };
    std::size_t dropped_bytes_max = 64 << 20;  // More input after the response closes the connection.
    Headers headers{};                         // added to every response
};

class Server {
  public:
    Server(Listener listener, ServerOptions options);
    ~Server();  // Closes all connections, and waits only for running calls of `answer` and `more`.
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    [[nodiscard]] std::uint16_t port() const;

  private:
    struct Loop;
    std::unique_ptr<Loop> loop_;
};

}  // namespace kvbus::http
