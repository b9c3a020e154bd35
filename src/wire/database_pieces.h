// The request with which a client reads a node's state as a database of etcd (PROTOCOL.md). Plain data.
#pragma once

#include <cstdint>
#include <string>

#include <kvbus/types.h>

namespace kvbus::wire {

// The first request with a new `file` fixes the state. A request may be repeated until the next one is sent.
struct DatabaseRequest {
    std::uint64_t file = 0;     // The client chooses it at random.
    std::uint64_t offset = 0;   // The pieces before this one have so many bytes.
    bool serializable = false;  // The state may be stale, and needs no quorum.
    bool closes = false;        // The client needs no further piece.
};

struct DatabasePiece {
    Header header{};
    Revision revision{};
    std::uint64_t file_bytes = 0;  // 0: the node is still laying the file out.
    std::string bytes{};

    [[nodiscard]] bool is_laid_out() const { return file_bytes > 0; }
};

}  // namespace kvbus::wire
