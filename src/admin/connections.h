// Limits the number and the lifetime of the connections to the HTTP port. Owned by the HTTP thread.
//
// Invariant: each connection serves one request, and the limits hold under any load.
#pragma once

#include <cstddef>
#include <list>
#include <memory>

#include "admin/pages.h"
#include "base/time.h"
#include "http/server.h"

namespace kvbus::admin {

struct Limits {
    std::size_t connections = 64;
    Duration connection_time = std::chrono::seconds{5};  // from accept to the end of the response
};

class Connections {
  public:
    // `published` must outlive it.
    Connections(const Published& published, const Limits& limits);
    ~Connections();
    Connections(const Connections&) = delete;
    Connections& operator=(const Connections&) = delete;

    void add(int fd);   // Takes ownership of a socket. At the limit, the oldest connection is evicted.
    void end_oldest();  // Like add(), it takes effect in the next turn().
    void turn();        // Serves requests, and closes finished and expired connections, without blocking.

    [[nodiscard]] int fd() const;            // readable when there is something to do
    [[nodiscard]] Instant deadline() const;  // when turn() must be called at the latest

  private:
    struct Connection;

    void note(int fd, bool is_open);

    Limits limits_;
    std::list<Connection> open_;            // the oldest first
    std::unique_ptr<http::Server> server_;  // Its destructor removes the connections from open_.
};

}  // namespace kvbus::admin
