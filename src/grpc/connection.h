// A gRPC client for one server of etcd's API. The socket is read only while the caller waits for a message,
// so a slow caller slows the sender. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/poll_set.h"
#include "grpc/transport.h"

namespace kvbus::grpc {

using CallId = std::int32_t;

class Connection {
  public:
    // Errors: those of Transport.
    [[nodiscard]] static Result<Connection> open(const EtcdUrl& url, const TlsContext& tls, Instant deadline);
    Connection(Connection&&) noexcept;
    Connection& operator=(Connection&&) noexcept;
    ~Connection();

    // `method` is such as "KV/Range". A member without a leader refuses a call that needs one.
    [[nodiscard]] CallId start(std::string_view method, std::string_view request, const std::string& token,
                               bool needs_leader);
    // Starts a client stream. Its messages are transmitted during next().
    [[nodiscard]] CallId start_stream(std::string_view path, const std::string& token);
    void send(CallId stream, std::string_view message);
    [[nodiscard]] bool has_unsent(CallId stream) const;
    // Returns the next message, or nothing after a successful end. A past deadline reads what has arrived.
    // Errors: timeout, after which the call goes on; those of Transport; and by the call's status:
    // unavailable, unauthenticated, permission_denied, compacted, damaged, unsupported or internal.
    [[nodiscard]] Result<std::optional<std::string>> next(CallId call, Instant deadline);

    // Answers the server's pings on a connection without calls. Does not block.
    [[nodiscard]] IdleState poll_idle();
    // Lets a caller with its own event loop wait until next() can make progress.
    void poll_for(PollSet& polled) const;
    // The kernel ends the connection when the server has been unreachable for about this long.
    void limit_silence(std::chrono::seconds time);
    void close();  // Later calls fail.

  private:
    struct State;
    explicit Connection(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace kvbus::grpc
