// The open connections of the HTTP side: libmicrohttpd reads requests and writes answers, this decides who
// may stay and for how long. Owned by the HTTP thread.
//
// Always: no more are open than the limits allow, and none for longer, however busy it is; each is for one
// request.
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
    Duration connection_time = std::chrono::seconds{5};  // from its beginning to the end of its answer
};

class Connections {
  public:
    // `published` must outlive it.
    Connections(const Published& published, const Limits& limits);
    ~Connections();  // closes all of them at once
    Connections(const Connections&) = delete;
    Connections& operator=(const Connections&) = delete;

    void add(int fd);   // takes over a socket; the oldest connection makes room when there is none
    void end_oldest();  // if there is one; both count from the next turn on
    void turn();        // reads, answers, and closes what is answered or over its time; does not block

    [[nodiscard]] int fd() const;            // readable when there is something to do
    [[nodiscard]] Instant deadline() const;  // when turn() must be called at the latest

  private:
    struct Connection;

    void note(int fd, bool is_open);

    Limits limits_;
    std::list<Connection> open_;            // the oldest first
    std::unique_ptr<http::Server> server_;  // its end removes them from the list
};

}  // namespace kvbus::admin
