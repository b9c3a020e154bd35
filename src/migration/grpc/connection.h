// A gRPC client for one member of etcd. Each call sends one message, and receives any number. The socket is
// read only while the caller waits for a message, so a slow caller slows the sender. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "migration/grpc/transport.h"

namespace kvbus::migration {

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
    // The call's next message; none: the call has ended well. A deadline in the past reads what has arrived.
    // Errors: timeout, after which the call goes on; those of Transport; and by the call's status:
    // unavailable, unauthenticated, permission_denied, compacted, damaged, unsupported or internal.
    [[nodiscard]] Result<std::optional<std::string>> next(CallId call, Instant deadline);

    // For a connection without calls. It answers the server's pings, and does not wait.
    [[nodiscard]] IdleState poll_idle();
    void close();  // later calls fail

  private:
    struct State;
    explicit Connection(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace kvbus::migration
