// The methods of etcd's services, and how each is served. Owned by the loop thread.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "base/time.h"
#include "etcd/admission/admission.h"
#include "etcd/rpc/codec.h"
#include "wire/access_rules.h"

namespace kvbus::etcd {

class Call;

// Serves one long-lived call: a stream, a large reply, or a wait for a lock.
class Handler {
  public:
    virtual ~Handler() = default;

    virtual void request(Message& /*message*/) {}
    // After returning false, a handler calls Call::take_requests() once it can take the next request.
    [[nodiscard]] virtual bool is_ready() const { return true; }
    virtual void end_of_requests() {}
    virtual void drained() {}  // The output is sent, after CallOutput::is_congested() was true.
    virtual void tick(Instant /*now*/) {}
    [[nodiscard]] virtual std::size_t watches() const { return 0; }
    virtual void abandoned() {}  // The client has left, or the server cancels the call.
    // At a shutdown, a handler that has more to send returns true, and ends the call itself.
    [[nodiscard]] virtual bool delay_stop() { return false; }
};

// A method has either `run` or `open`.
struct Method {
    std::string_view grpc_path;
    std::string_view json_path;  // The path after /v3; empty if the method has no JSON form.
    const Message& (*request)();
    void (*run)(Call&, Message&) = nullptr;
    std::unique_ptr<Handler> (*open)(Call&) = nullptr;
    bool has_reply_stream = false;
    bool has_request_stream = false;
    bool reads = false;   // The reply may be far larger than the request.
    bool writes = false;  // The request may become an entry of the log.
    wire::Need need = wire::access_rule_of(name()).need;
    [[nodiscard]] constexpr admission::Kind kind() const {
        if (open != nullptr && has_reply_stream) return admission::Kind::stream;
        return writes ? admission::Kind::write : admission::Kind::read;
    }
    [[nodiscard]] std::size_t index() const;  // in all_methods()
    // Returns a name such as "KV/Put".
    [[nodiscard]] constexpr std::string_view name() const {
        return grpc_path.substr(grpc_path.rfind('.') + 1);
    }
};

[[nodiscard]] std::span<const Method> all_methods();
inline std::size_t Method::index() const {
    return static_cast<std::size_t>(this - all_methods().data());
}
[[nodiscard]] const Method* find_grpc_method(std::string_view path);
[[nodiscard]] const Method* find_json_method(std::string_view path);

}  // namespace kvbus::etcd
