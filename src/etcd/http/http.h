// What HTTP/1 and HTTP/2 have in common: a request's head and body come in, and a response goes out. No I/O
// and no clock. Owned by the loop thread.
//
// Invariant: a Responder only buffers its output, and never calls its Receiver from within these functions.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "etcd/http/status.h"
#include "etcd/limits/quota.h"

namespace kvbus::etcd {

constexpr std::size_t stream_unsent_max = 1 << 20;  // A response with more unsent bytes is congested.
constexpr std::uint32_t usual_streams_max = 4096;   // Java's client opens a stream for each watch.

struct RequestHead {
    std::string target;  // It includes the query.
    std::string token;
    std::optional<std::chrono::nanoseconds> timeout;
    bool is_post = false, is_get = false;  // the method
    bool has_bad_timeout = false;
    bool is_grpc = false;
    bool needs_leader = false;
    bool is_from_client_3_5 = false;  // Go's client announces its release.
    bool is_from_web_page = false;
    bool is_from_json_proxy = false;  // The proxy calls on behalf of a client of its own.

    void add_field(std::string_view lower_case_name, std::string_view value);
};

enum class Content : std::uint8_t { grpc, json, text };
[[nodiscard]] std::string_view content_type_of(Content content);
// Returns the status line of HTTP/1.1, and the field Content-Type.
[[nodiscard]] std::string response_head_of(int status, Content content);

// A whole response to a GET.
struct Page {
    int status = 200;
    Content content = Content::text;
    std::string body;
};

class Responder {
  public:
    virtual ~Responder() = default;

    // Sends a whole response.
    virtual void respond(int status, Content content, std::string_view body) = 0;
    // These three stream a response. A gRPC response that has only a status needs no begin().
    virtual void begin(Content content) = 0;
    virtual void write(std::string_view piece) = 0;
    virtual void end(const Status& status) = 0;
    virtual void join_writes(std::size_t /*bytes*/) {
    }                          // The next writes, of that size together, are one chunk.
    virtual void abort() = 0;  // Ends a streamed response so that the client sees that it is incomplete.

    // After it has returned true, Receiver::drained() is called once everything is sent.
    [[nodiscard]] virtual bool is_congested() = 0;
    [[nodiscard]] virtual std::size_t unsent_on_connection() const = 0;
    virtual void resume_reading() = 0;
};

class Receiver {
  public:
    virtual ~Receiver() = default;

    virtual void receive(std::string_view piece) = 0;
    virtual void end_of_body() = 0;
    // Returning false applies flow control. Bytes that the client has already sent still arrive.
    [[nodiscard]] virtual bool wants_more() const = 0;
    // The rest of the message that is arriving, once that may be sent whole.
    [[nodiscard]] virtual std::size_t granted_bytes() const { return 0; }
    virtual void drained() = 0;
    virtual void detach() = 0;  // The response is sent or the client has left. The Responder is invalid now.
};

// What a protocol needs of its connection.
struct Host {
    // May respond at once, and then return no receiver.
    std::function<std::shared_ptr<Receiver>(RequestHead, Responder&)> route;
    std::function<void()> wake;  // It schedules a call of produce().
    std::uint32_t streams_max = usual_streams_max;
    // The memory that the connection shares with all others. Both may be null.
    const Quota* requests = nullptr;
    const Quota* unsent = nullptr;
    std::function<bool()> holds_back{};  // If so, a client of HTTP/2 may send little of each new request.
    // HTTP/2 asks before route(), and resets the stream of a dropped request (http2_intake.h).
    std::function<bool(const RequestHead&)> drops{};

    [[nodiscard]] bool is_output_scarce() const { return unsent != nullptr && unsent->is_scarce(); }
};

// The server's side of one connection.
class Protocol {
  public:
    virtual ~Protocol() = default;

    virtual void prefetch() const {}  // Loads the state into the cache.
    virtual void consume(std::string_view bytes) = 0;
    // Appends pending output until `out` has about `bytes` bytes.
    virtual void produce(std::string& out, std::size_t bytes) = 0;
    virtual void shut_down() = 0;  // Requests in flight are still answered.
    [[nodiscard]] virtual std::size_t unsent_bytes() const = 0;
    // `is_output_blocked`: the socket has not taken all that was produced.
    [[nodiscard]] virtual bool wants_input(bool is_output_blocked) const = 0;
    // Returns the protocol that takes the connection over, once this one has produced all its output.
    [[nodiscard]] virtual std::unique_ptr<Protocol> take_successor() { return nullptr; }
    [[nodiscard]] virtual bool is_broken() const { return false; }  // If true, the connection closes at once.
    [[nodiscard]] virtual bool is_over() const = 0;  // If true, the connection closes after its output.
};

[[nodiscard]] std::unique_ptr<Protocol> make_http1(Host host);
[[nodiscard]] std::unique_ptr<Protocol> make_http2(Host host);

}  // namespace kvbus::etcd
