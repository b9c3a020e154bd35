// The methods of etcd's services, and how each is served. Owned by the loop thread.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "base/time.h"
#include "etcd/rpc/codec.h"
#include "wire/access/rules.h"

namespace kvbus::etcd {

class Call;

// Serves one call that may last: a stream, a large reply, or a wait for a lock.
class Handler {
  public:
    virtual ~Handler() = default;

    virtual void request(Message& message) = 0;
    // For the next request. A handler that was not calls Call::take_requests() once it is.
    [[nodiscard]] virtual bool is_ready() const { return true; }
    virtual void end_of_requests() {}
    virtual void drained() {}              // after Call::is_congested() has said so
    virtual void tick(Instant /*now*/) {}  // four times a second
    virtual void abandoned() {}            // the client is gone, or is sent away
    // The server stops. True: the handler has more to send, and ends the call itself.
    [[nodiscard]] virtual bool delay_stop() { return false; }
};

// Has either `run` or `open`.
struct Method {
    std::string_view grpc_path;
    std::string_view json_path;  // behind /v3; empty: there is none
    const Message& (*request)();
    void (*run)(Call&, Message&) = nullptr;
    std::unique_ptr<Handler> (*open)(Call&) = nullptr;
    bool has_reply_stream = false;
    bool has_request_stream = false;
    bool reads = false;  // its reply may be far larger than its request
    wire::Need need = wire::access_rule_of(name()).need;
    // "KV/Put"
    [[nodiscard]] constexpr std::string_view name() const {
        return grpc_path.substr(grpc_path.rfind('.') + 1);
    }
};

[[nodiscard]] std::span<const Method> all_methods();
[[nodiscard]] const Method* find_grpc_method(std::string_view path);
[[nodiscard]] const Method* find_json_method(std::string_view path);

}  // namespace kvbus::etcd
