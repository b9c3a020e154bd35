// ZeroMQ sockets for nodes and clients, on cppzmq. Only this folder calls libzmq, and socket.cc explains each
// of its traps at the line that avoids it. A Context may be shared; a Socket belongs to one thread.
//
// Invariant: only the destruction of a Context blocks; an operating error is a Result; EINTR is retried.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "base/link_timeouts.h"

namespace zmq {
class context_t;
}

namespace kvbus::zmq {

// libzmq's I/O threads. Each socket shares it; its last owner waits for the linger time of closed sockets.
using Context = std::shared_ptr<::zmq::context_t>;
[[nodiscard]] Result<Context> make_context(int io_threads = 1);  // error: io

enum class Type : std::uint8_t { dealer, router, push, pull };

// The ZAP domain of a listener without keys.
inline constexpr std::string_view plain_domain = "kvbus";

// Keys are in Z85. A listener has only the secret key, and admits nobody without a ZAP handler.
struct Curve {
    std::string secret_key{};  // empty: nothing is encrypted
    std::string public_key{};
    std::string server_key{};
};

struct Options {
    Type type = Type::dealer;
    std::size_t frame_bytes_max = 0;  // A larger frame from outside ends its connection.
    int received_max = 0;             // messages queued per connection; 0: any number, as listen() requires
    int sent_max = 0;
    int linger_ms = 0;
    int io_thread = 0;  // Indexes the context's I/O threads.
    int reconnect_ms_max = 200;
    std::string routing_id{};  // empty: the ROUTER assigns one
    Curve curve{};
    std::string_view zap_domain = plain_domain;
    LinkTimeouts timeouts{};
};

// One part of a received message, valid until the next receive().
struct Part {
    std::string_view bytes;
    bool more = false;  // Further parts of the message follow.
};

struct Event {
    enum class Kind : std::uint8_t {
        listening,
        accepted,          // The handshake is still to come.
        connect_failed,    // refused or unanswered; libzmq tries again
        established,       // The handshake succeeded.
        handshake_failed,  // `ended` follows. Two socket types that do not match may show as `ended` alone
        ended,  // Also follows a failed handshake. After a protocol error libzmq never connects again
    };
    enum class Failure : std::uint8_t {
        other,      // A wrong server key shows as this.
        refused,    // The listener's ZAP handler has refused, and libzmq never connects again.
        mechanism,  // One side has keys, and the other has none.
    };
    Kind kind;
    int descriptor = -1;               // meaningful for listening, accepted and ended
    Failure failure = Failure::other;  // Set for handshake_failed.
};

// Counts the bytes of large messages that libzmq has taken over and not sent yet. Any thread.
struct Unsent {
    std::shared_ptr<Unsent> total{};  // optional; counts the same bytes
    std::atomic<std::uint64_t> bytes = 0;
};

class Socket {
  public:
    // `shared_port`: the descriptor of another socket that listens at `url`. Both then accept from one queue,
    // whereas closing and binding again would refuse connections in between. Errors: in_use, io.
    [[nodiscard]] static Result<Socket> listen(const Context& context, const std::string& url,
                                               const Options& options, int shared_port = -1);
    // The host must be an address: libzmq would look a name up on the thread that carries all frames.
    // Error: io.
    [[nodiscard]] static Result<Socket> connect(const Context& context, const std::string& url,
                                                const Options& options);
    Socket(Socket&&) noexcept;
    Socket& operator=(Socket&&) noexcept;
    ~Socket();

    [[nodiscard]] std::optional<Part> receive();
    void release_received();           // Frees the last part before the next receive().
    [[nodiscard]] int source() const;  // Returns the descriptor that the last part came through, or -1.
    [[nodiscard]] std::string_view user_id() const;  // The ZAP handler assigns it. May be empty.

    // The send functions drop the bytes and return false if the queue is full, or the recipient is not
    // connected.
    [[nodiscard]] bool send_copy(std::string_view bytes, bool more = false);
    [[nodiscard]] bool send(std::string bytes, const std::shared_ptr<Unsent>& unsent = {});
    // As send(), but a small message counts as `unsent` too, with 1 KiB at least.
    [[nodiscard]] bool send_counted(std::string bytes, const std::shared_ptr<Unsent>& unsent);
    // Whether send() copies so many bytes, which is cheaper than handing them over. They are never `unsent`.
    [[nodiscard]] static bool is_copied(std::size_t bytes) { return bytes <= 1536; }
    [[nodiscard]] bool writable();

    // The descriptor signals only changes, and sending may swallow the signal. So poll it only while
    // may_have_input() is false.
    [[nodiscard]] int fd() const;
    [[nodiscard]] bool may_have_input();

    [[nodiscard]] int events_fd() const;  // Once it was readable, call next_event() until there is none.
    [[nodiscard]] std::optional<Event> next_event();

  private:
    struct State;
    explicit Socket(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

}  // namespace kvbus::zmq
