#include "zmq/socket.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <zmq.hpp>

#include "base/check.h"
#include "base/random.h"

namespace kvbus::zmq {
namespace {

namespace option = ::zmq::sockopt;
using ::zmq::error_t;
using ::zmq::message_t;
using ::zmq::socket_t;

constexpr std::array socket_types{ZMQ_DEALER, ZMQ_ROUTER, ZMQ_PUSH, ZMQ_PULL};  // by Type

constexpr std::pair<int, Event::Kind> event_kinds[] = {
    {ZMQ_EVENT_LISTENING, Event::Kind::listening},
    {ZMQ_EVENT_ACCEPTED, Event::Kind::accepted},
    {ZMQ_EVENT_CLOSED, Event::Kind::connect_failed},
    {ZMQ_EVENT_HANDSHAKE_SUCCEEDED, Event::Kind::established},
    {ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL, Event::Kind::handshake_failed},
    {ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL, Event::Kind::handshake_failed},
    {ZMQ_EVENT_HANDSHAKE_FAILED_AUTH, Event::Kind::handshake_failed},
    {ZMQ_EVENT_DISCONNECTED, Event::Kind::ended},
};

constexpr int zap_enforce_domain = 93;  // Only zmq_draft.h names this option, but every build takes it.

Event::Failure failure_of(int event, int value) {
    if (event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH && value == 400) return Event::Failure::refused;
    const bool is_mismatch =
        event == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL && value == ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH;
    return is_mismatch ? Event::Failure::mechanism : Event::Failure::other;
}

// A signal interrupts even calls that do not block. Any other failure of `call` is a bug of ours.
template <class Call>
auto uninterrupted(Call call) {
    while (true) {
        try {
            return call();
        } catch (const error_t& error) {
            KV_CHECK(error.num() == EINTR, error.what());
        }
    }
}

bool receive_from(socket_t& socket, message_t& message) {
    return uninterrupted([&] { return socket.recv(message, ::zmq::recv_flags::dontwait).has_value(); });
}

// Bytes that the I/O thread frees once they are sent. libzmq's queues order the two threads' accesses in ways
// that ThreadSanitizer cannot see; the flag does so in C++'s own terms.
struct SentBytes {
    std::string bytes;
    std::shared_ptr<Unsent> unsent;
    std::size_t counted = 0;
    std::atomic<bool> handed_over = false;
};

void free_sent_bytes(void* /*data*/, void* hint) {
    const std::unique_ptr<SentBytes> sent(static_cast<SentBytes*>(hint));
    KV_CHECK(sent->handed_over.load(std::memory_order_acquire));
    for (Unsent* count = sent->unsent.get(); count != nullptr; count = count->total.get())
        count->bytes -= sent->counted;
}

Error io_error(const std::string& doing, const error_t& error) {
    const char* advice = error.num() == EMFILE ? "; raise the limit on open files" : "";
    return {Code::io, "cannot " + doing + ": " + error.what() + advice};
}

// A missing address or interface is `io`: it may come with a network that is still on its way up.
Error listen_error(const std::string& url, const error_t& error) {
    const std::string cannot = "cannot listen on " + url + ": ";
    switch (error.num()) {
        case EADDRINUSE:
            return {Code::in_use,
                    cannot + "another process uses this address; stop it or choose another port"};
        case EADDRNOTAVAIL:
            return {
                Code::io,
                cannot + "this machine does not have that address now; choose one of its own, or * for all"};
        case EACCES:
            return {Code::io, cannot + "not permitted; choose a port above 1023"};
        case EINVAL:
        case ENODEV:
            return {Code::io, cannot +
                                  "this machine has no network interface of that name now; choose an IP "
                                  "address, or * for all"};
        default:
            return io_error("listen on " + url, error);
    }
}

}  // namespace

struct Socket::State {
    State(Context shared, const std::string& url, const Options& options)
        : context(std::move(shared)),
          monitor(*context, ZMQ_PAIR),
          socket(*context, socket_types.at(static_cast<std::size_t>(options.type))) {
        socket.set(option::ipv6, url.starts_with("tcp://["));
        socket.set(option::affinity, std::uint64_t{1} << options.io_thread);
        socket.set(option::maxmsgsize, static_cast<std::int64_t>(options.frame_bytes_max));
        socket.set(option::rcvhwm, options.received_max);
        socket.set(option::sndhwm, options.sent_max);
        socket.set(option::linger, options.linger_ms);
        socket.set(option::handshake_ivl, static_cast<int>(to_milliseconds(options.timeouts.handshake)));
        socket.set(option::heartbeat_ivl, 0);  // TCP notices dead hosts well enough
        socket.set(option::tcp_maxrt, static_cast<int>(to_milliseconds(options.timeouts.unacknowledged)));
        socket.set(option::tcp_keepalive, 1);
        socket.set(option::tcp_keepalive_idle, 15);
        socket.set(option::tcp_keepalive_intvl, 5);
        socket.set(option::tcp_keepalive_cnt, 3);
        start_monitor();
    }
    // libzmq blocks its I/O thread on an event that no monitor takes.
    ~State() { zmq_socket_monitor(socket.handle(), nullptr, 0); }

    // cppzmq's monitor_t hides its socket, which the caller has to poll.
    void start_monitor() {
        // Not named after an address in memory: libzmq releases a name only some time after its socket.
        const std::string url = "inproc://monitor-" + std::to_string(random_seed());
        int events = 0;
        for (const auto& [event, kind] : event_kinds)
            events |= event;
        monitor.set(option::linger, 0);
        monitor.set(option::rcvhwm, 0);  // A full queue would block the I/O thread, too.
        if (zmq_socket_monitor(socket.handle(), url.c_str(), events) != 0) throw error_t();
        uninterrupted([&] { monitor.connect(url); });
        KV_CHECK(!receive_from(monitor, received));  // Only from now on does its descriptor signal events.
    }

    bool is_ready_for(int event) {
        const int events = uninterrupted([&] { return socket.get(option::events); });
        input = (events & ZMQ_POLLIN) != 0 ? Input::likely : Input::none;
        return (events & event) != 0;
    }

    // Not socket_t::send(), which would throw for each reply to a client that is gone.
    bool send(message_t& message, bool more) {
        for (bool asked = false;;) {
            if (input == Input::none) input = Input::unknown;
            if (zmq_msg_send(message.handle(), socket.handle(), ZMQ_DONTWAIT | (more ? ZMQ_SNDMORE : 0)) >= 0)
                return true;
            const int error = zmq_errno();
            if (error == EINTR) continue;
            KV_CHECK(error == EAGAIN || error == EHOSTUNREACH, zmq_strerror(error));
            // A send rechecks a full queue only occasionally, but asking for events always does.
            if (error != EAGAIN || std::exchange(asked, true) || !is_ready_for(ZMQ_POLLOUT)) return false;
        }
    }

    Context context;
    socket_t monitor;
    socket_t socket;
    message_t received;
    const int fd = socket.get(option::fd);
    const int events_fd = monitor.get(option::fd);
    enum class Input : std::uint8_t { none, likely, unknown } input = Input::unknown;
};

Result<Context> make_context(int io_threads) try {
    return std::make_shared<::zmq::context_t>(io_threads);
} catch (const error_t& error) {
    return io_error("create a ZeroMQ context", error);
}

Result<Socket> Socket::listen(const Context& context, const std::string& url, const Options& options,
                              int shared_port) try {
    // Any connection may send heartbeats. If libzmq has stopped reading from it, as it does at a limit, and
    // it is then reset, libzmq aborts (to 4.3.5 at least). So there is no limit, and the caller reads to the
    // end.
    KV_CHECK(options.received_max == 0);
    // A ROUTER of libzmq 4.3.4 numbers anonymous connections from rand(), and aborts when another connection
    // has claimed the next number as its routing id. Seeded, the number cannot be foreseen.
    std::srand(static_cast<unsigned>(random_seed()));
    auto state = std::make_unique<State>(context, url, options);
    socket_t& socket = state->socket;
    if (options.type == Type::router) socket.set(option::router_mandatory, true);
    socket.set(option::backlog, 4096);
    // With a domain and no ZAP handler, libzmq accepts ZMTP 3 only. Older versions have so little of a
    // greeting that random bytes pass for messages.
    socket.set(option::zap_domain, options.zap_domain);
    if (!options.curve.secret_key.empty()) {
        socket.set(option::curve_server, true);
        socket.set(option::curve_secretkey, options.curve.secret_key);
        // Without this, CURVE admits everybody while there is no ZAP handler.
        const int on = 1;
        if (zmq_setsockopt(socket.handle(), zap_enforce_domain, &on, sizeof on) != 0) throw error_t();
    }
    if (shared_port >= 0) {
        const int copy = fcntl(shared_port, F_DUPFD_CLOEXEC, 0);
        if (copy < 0) throw error_t();
        fcntl(copy, F_SETFL, O_NONBLOCK);  // Both sockets wake for a connection, and only one gets it.
        socket.set(option::use_fd, copy);
    }
    // The listener copies its options, and applies its linger to connections that have ended. Each would get
    // a timer, and to cancel one libzmq searches all. Closing the socket takes the socket's linger.
    socket.set(option::linger, 0);
    socket.bind(url);
    socket.set(option::linger, options.linger_ms);
    return Socket(std::move(state));
} catch (const error_t& error) {
    return listen_error(url, error);
}

Result<Socket> Socket::connect(const Context& context, const std::string& url, const Options& options) try {
    auto state = std::make_unique<State>(context, url, options);
    socket_t& socket = state->socket;
    if (!options.routing_id.empty()) socket.set(option::routing_id, options.routing_id);
    socket.set(option::immediate, true);  // Without a connection, a send fails and queues no stale frame.
    if (!options.curve.secret_key.empty()) {
        socket.set(option::curve_serverkey, options.curve.server_key);
        socket.set(option::curve_publickey, options.curve.public_key);
        socket.set(option::curve_secretkey, options.curve.secret_key);
    }
    socket.set(option::connect_timeout, static_cast<int>(to_milliseconds(options.timeouts.connect)));
    socket.set(option::reconnect_ivl, 20);
    socket.set(option::reconnect_ivl_max, options.reconnect_ms_max);
    socket.connect(url);
    return Socket(std::move(state));
} catch (const error_t& error) {
    return io_error("connect to " + url, error);
}

Socket::Socket(std::unique_ptr<State> state) : state_(std::move(state)) {}
Socket::Socket(Socket&&) noexcept = default;
Socket& Socket::operator=(Socket&&) noexcept = default;
Socket::~Socket() = default;

std::optional<Part> Socket::receive() {
    const bool has_part = receive_from(state_->socket, state_->received);
    state_->input = has_part ? State::Input::likely : State::Input::none;
    if (!has_part) return std::nullopt;
    return Part{state_->received.to_string_view(), state_->received.more()};
}

void Socket::release_received() {
    state_->received.rebuild();
}

int Socket::source() const {
    return zmq_msg_get(state_->received.handle(), ZMQ_SRCFD);  // message_t::get() would throw when unknown
}

std::string_view Socket::user_id() const {
    const char* id = zmq_msg_gets(state_->received.handle(), "User-Id");
    return id == nullptr ? "" : id;
}

bool Socket::send_copy(std::string_view bytes, bool more) {
    message_t message(bytes.data(), bytes.size());
    return state_->send(message, more);
}

bool Socket::send(std::string bytes, const std::shared_ptr<Unsent>& unsent) {
    return is_copied(bytes.size()) ? send_copy(bytes) : send_counted(std::move(bytes), unsent);
}

bool Socket::send_counted(std::string bytes, const std::shared_ptr<Unsent>& unsent) {
    constexpr std::size_t smallest_message_bytes = 1024;
    const std::size_t counted = std::max(bytes.size(), smallest_message_bytes);
    for (Unsent* count = unsent.get(); count != nullptr; count = count->total.get())
        count->bytes += counted;
    auto* sent = new SentBytes{.bytes = std::move(bytes), .unsent = unsent, .counted = counted};
    message_t message(sent->bytes.data(), sent->bytes.size(), free_sent_bytes, sent);
    sent->handed_over.store(true, std::memory_order_release);
    return state_->send(message, false);
}

bool Socket::writable() {
    return state_->is_ready_for(ZMQ_POLLOUT);
}

int Socket::fd() const {
    return state_->fd;
}

bool Socket::may_have_input() {
    if (state_->input == State::Input::unknown) return state_->is_ready_for(ZMQ_POLLIN);
    return state_->input == State::Input::likely;
}

int Socket::events_fd() const {
    return state_->events_fd;
}

std::optional<Event> Socket::next_event() {
    // Two parts: a 16-bit event with a 32-bit value, and the address.
    for (message_t head, address; receive_from(state_->monitor, head);) {
        std::uint16_t number = 0;
        std::int32_t value = 0;
        KV_CHECK(head.size() >= sizeof number + sizeof value && receive_from(state_->monitor, address));
        std::memcpy(&number, head.data(), sizeof number);
        std::memcpy(&value, head.data<char>() + sizeof number, sizeof value);
        for (const auto& [event, kind] : event_kinds)
            if (event == number) return Event{kind, value, failure_of(event, value)};
    }
    return std::nullopt;
}

}  // namespace kvbus::zmq
