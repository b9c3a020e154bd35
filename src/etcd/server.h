// etcd's API as a whole, for kvetcd, kvd and kvbus-etcd alike. One thread listens, reloads the certificates,
// and hands each connection to the ApiLoop that has the fewest. No function blocks but the destructor.
#pragma once

#include <cstdint>
#include <memory>

#include <kvbus/error.h>

#include "etcd/certificates/expiry.h"
#include "etcd/certificates/file_watch.h"
#include "etcd/options.h"
#include "etcd/threads/node_link.h"
#include "etcd/threads/shared_state.h"

namespace kvbus::etcd {

struct Certificates {
    FileWatch files;
    TlsContext context;  // Null unless a URL has https.
};

// Checks the key files too. A certificate outside of its dates is only a warning, unless `is_strict`.
// Errors: invalid_argument.
[[nodiscard]] Result<Certificates> read_certificates(const Options& options, bool is_strict);

class Server {
  public:
    enum class Phase : std::uint8_t {
        starting,   // No node has answered yet.
        listening,  // The ports are open, unless the cluster migrates.
        ready,      // Listening, and a leader has been seen.
        ended,      // All connections are closed.
    };

    // `options` must outlive the server, and the calling thread must have blocked the signals that it
    // handles. `memory` is for buffers. Errors: io.
    [[nodiscard]] static Result<std::unique_ptr<Server>> start(const Options& options,
                                                               Certificates certificates,
                                                               const NodeLink& link, std::uint64_t memory);
    virtual ~Server() = default;

    [[nodiscard]] virtual int fd() const = 0;  // Readable when the phase has changed.
    [[nodiscard]] virtual Phase take_phase() = 0;
    // Call it in Phase::ended. Errors: invalid_argument (a key), in_use or io (a port), wrong_cluster.
    [[nodiscard]] virtual Result<void> result() const = 0;

    [[nodiscard]] virtual SharedState& shared() = 0;
    virtual void set_memory(std::uint64_t bytes) = 0;
    virtual void note(LeaderState state) = 0;
    virtual void adopt_from_peer_port(int fd) = 0;  // Any thread may call it.
    virtual void reload_certificates() = 0;
    virtual void stop() = 0;  // Calls in flight get seven seconds to finish.
};

}  // namespace kvbus::etcd
