#include "grpc/connection.h"

#include <array>
#include <cerrno>
#include <map>
#include <utility>
#include <vector>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>

#include "base/check.h"
#include "base/clock.h"
#include "wire/big_endian.h"

namespace kvbus::grpc {
namespace {

constexpr std::size_t prefix_bytes = 5;  // A message begins with a compression flag and its length.
constexpr std::int32_t window_bytes = 16 << 20;

struct OpenCall {
    bool is_stream = false;
    std::string unsent{};
    std::size_t sent = 0;  // This is an offset into `unsent`.
    std::string received{};
    std::size_t taken = 0;  // This is an offset into `received`.
    std::string status{};
    std::string status_text{};
    bool is_closed = false;

    std::optional<std::string> take_message() {
        const std::string_view rest = std::string_view(received).substr(taken);
        if (rest.size() >= prefix_bytes) {
            const std::size_t size = wire::load_big_endian<std::uint32_t>(rest.data() + 1);
            if (rest.size() - prefix_bytes >= size) {
                taken += prefix_bytes + size;
                return std::string(rest.substr(prefix_bytes, size));
            }
        }
        received.erase(0, std::exchange(taken, 0));
        return std::nullopt;
    }
};

// etcd reports some errors with a general status code, so its own clients also compare these texts.
Error error_of(const OpenCall& call) {
    constexpr std::string_view canceled = "1", deadline_exceeded = "4", permission_denied = "7",
                               unimplemented = "12", unavailable = "14", data_loss = "15",
                               unauthenticated = "16";
    const auto says = [&](std::string_view text) { return call.status_text.find(text) != std::string::npos; };
    if (call.status.empty()) return {Code::connection, "the call ended without a gRPC status"};
    Code code = Code::internal;
    if (call.status == canceled || call.status == deadline_exceeded || call.status == unavailable ||
        says("too many requests") || says("not supported for learner"))
        code = Code::unavailable;
    if (call.status == permission_denied || says("permission denied") || says("user name is empty") ||
        says("user not found"))
        code = Code::permission_denied;
    if (call.status == unimplemented) code = Code::unsupported;
    if (call.status == data_loss) code = Code::damaged;
    if (call.status == unauthenticated || says("authentication failed") || says("invalid auth token") ||
        says("revision of auth store is old"))
        code = Code::unauthenticated;
    if (says("has been compacted")) code = Code::compacted;
    return {code, call.status_text};
}

// A firewall may answer the acknowledgement of a FIN with a reset, which does not undo that orderly end.
// Linux reports a reset after a FIN as EPIPE, and any other as ECONNRESET.
IdleState idle_state_of(const Transport& transport) {
    const IdleState state = transport.state();
    if (state != IdleState::broken) return state;
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(transport.fd(), SOL_SOCKET, SO_ERROR, &error, &size);
    return error == EPIPE ? IdleState::closed_by_server : IdleState::broken;
}

nghttp2_nv field_of(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));  // nghttp2 copies it.
    };
    return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

}  // namespace

struct Connection::State {
    Transport transport;
    EtcdUrl url;
    std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session{nullptr, nghttp2_session_del};
    std::map<CallId, OpenCall> calls{};
    std::string output{};

    static OpenCall& call_of(void* state, CallId id) { return static_cast<State*>(state)->calls[id]; }

    static int on_header(nghttp2_session* /*session*/, const nghttp2_frame* frame, const std::uint8_t* name,
                         std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                         std::uint8_t /*flags*/, void* state) {
        const std::string_view field(reinterpret_cast<const char*>(name), name_size);
        OpenCall& call = call_of(state, frame->hd.stream_id);
        if (field == "grpc-status") call.status.assign(value, value + value_size);
        if (field == "grpc-message") call.status_text.assign(value, value + value_size);
        return 0;
    }

    static int on_data(nghttp2_session* /*session*/, std::uint8_t /*flags*/, CallId id,
                       const std::uint8_t* data, std::size_t size, void* state) {
        call_of(state, id).received.append(reinterpret_cast<const char*>(data), size);
        return 0;
    }

    static int on_close(nghttp2_session* /*session*/, CallId id, std::uint32_t /*error*/, void* state) {
        call_of(state, id).is_closed = true;
        return 0;
    }

    static ssize_t give_request(nghttp2_session* /*session*/, CallId id, std::uint8_t* buffer,
                                std::size_t size, std::uint32_t* flags, nghttp2_data_source* /*source*/,
                                void* state) {
        OpenCall& call = call_of(state, id);
        if (call.unsent.empty()) return NGHTTP2_ERR_DEFERRED;
        const std::size_t given = call.unsent.copy(reinterpret_cast<char*>(buffer), size, call.sent);
        call.sent += given;
        if (call.sent == call.unsent.size()) {
            call.unsent.clear();
            call.sent = 0;
            if (!call.is_stream) *flags |= NGHTTP2_DATA_FLAG_EOF;
        }
        return static_cast<ssize_t>(given);
    }

    CallId begin_call(std::string_view path, const std::string& token, bool needs_leader) {
        const std::string address = url.socket_path.empty() ? text_of(url) : "//localhost";
        std::vector fields{field_of(":method", "POST"),
                           field_of(":scheme", url.has_tls ? "https" : "http"),
                           field_of(":authority", std::string_view(address).substr(address.find("//") + 2)),
                           field_of(":path", path),
                           field_of("content-type", "application/grpc"),
                           field_of("te", "trailers")};
        if (!token.empty()) fields.push_back(field_of("token", token));
        if (needs_leader) fields.push_back(field_of("hasleader", "true"));
        const nghttp2_data_provider body{{}, give_request};
        const CallId id =
            nghttp2_submit_request(session.get(), nullptr, fields.data(), fields.size(), &body, nullptr);
        calls[id] = {.is_closed = id < 0};
        return id;
    }

    void begin_session() {
        nghttp2_session_callbacks* callbacks = nullptr;
        nghttp2_session* made = nullptr;
        KV_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0, "out of memory");
        nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
        KV_CHECK(nghttp2_session_client_new(&made, callbacks, this) == 0, "out of memory");
        nghttp2_session_callbacks_del(callbacks);
        session.reset(made);
        const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window_bytes};
        nghttp2_submit_settings(made, NGHTTP2_FLAG_NONE, &window, 1);
        nghttp2_session_set_local_window_size(made, NGHTTP2_FLAG_NONE, 0, window_bytes);
    }

    Result<void> send() {
        const std::uint8_t* frames = nullptr;
        for (ssize_t size = 0; (size = nghttp2_session_mem_send(session.get(), &frames)) > 0;)
            output.append(frames, frames + size);
        while (!output.empty()) {
            const Result<std::size_t> written = transport.write(output);
            if (!written) return written.error();
            if (*written == 0) break;
            output.erase(0, *written);
        }
        return {};
    }

    // Returns false if nothing has arrived.
    Result<bool> receive() {
        std::array<char, 64 << 10> buffer;
        const Result<std::size_t> size = transport.read(buffer);
        if (!size) return size.error();
        if (nghttp2_session_mem_recv(session.get(), reinterpret_cast<std::uint8_t*>(buffer.data()), *size) <
                0 ||
            (*size == 0 && nghttp2_session_want_read(session.get()) == 0))
            return Error{Code::connection, "the connection has ended, or the port does not serve gRPC"};
        return *size > 0;
    }
};

Connection::Connection(std::unique_ptr<State> state) : state_(std::move(state)) {}
Connection::Connection(Connection&&) noexcept = default;
Connection& Connection::operator=(Connection&&) noexcept = default;
Connection::~Connection() = default;

Result<Connection> Connection::open(const EtcdUrl& url, const TlsContext& tls, Instant deadline) {
    Result<Transport> transport = Transport::open(url, tls, deadline);
    if (!transport) return transport.error();
    auto state = std::make_unique<State>(State{std::move(*transport), url});
    state->begin_session();
    return Connection(std::move(state));
}

CallId Connection::start(std::string_view method, std::string_view request, const std::string& token,
                         bool needs_leader) {
    const CallId id = state_->begin_call("/etcdserverpb." + std::string(method), token, needs_leader);
    send(id, request);
    return id;
}

CallId Connection::start_stream(std::string_view path, const std::string& token) {
    const CallId id = state_->begin_call(path, token, /*needs_leader=*/false);
    state_->calls.at(id).is_stream = true;
    return id;
}

void Connection::send(CallId stream, std::string_view message) {
    std::string prefix(prefix_bytes, '\0');
    wire::store_big_endian(prefix.data() + 1, static_cast<std::uint32_t>(message.size()));
    state_->calls.at(stream).unsent.append(prefix).append(message);
    nghttp2_session_resume_data(state_->session.get(), stream);
}

bool Connection::has_unsent(CallId stream) const {
    return !state_->output.empty() || !state_->calls.at(stream).unsent.empty();
}

Result<std::optional<std::string>> Connection::next(CallId id, Instant deadline) {
    for (OpenCall& call = state_->calls.at(id);;) {
        if (std::optional<std::string> message = call.take_message()) return message;
        if (call.is_closed) {
            const OpenCall ended = std::move(state_->calls.extract(id).mapped());
            if (ended.status == "0" && ended.received.empty()) return std::optional<std::string>();
            return error_of(ended);
        }
        // A server that refuses a certificate closes the connection, and its reason is still to be read.
        const Result<void> sent = state_->send();
        const Result<bool> has_arrived = state_->receive();
        if (!has_arrived) return has_arrived.error();
        if (*has_arrived || call.is_closed) continue;
        if (!sent) return sent.error();
        if (monotonic_now() >= deadline) return Error{Code::timeout, "it did not answer in time"};
        if (Result<void> waited = state_->transport.wait(!state_->output.empty(), deadline); !waited)
            return waited.error();
    }
}

IdleState Connection::poll_idle() {
    if (idle_state_of(state_->transport) == IdleState::closed_by_server) return IdleState::closed_by_server;
    Result<bool> has_arrived = true;
    while (has_arrived && *has_arrived)
        has_arrived = state_->receive();
    if (nghttp2_session_want_read(state_->session.get()) == 0) return IdleState::closed_by_server;
    if (has_arrived) (void)state_->send();
    // A delayed acknowledgement could meet a firewall that has begun meanwhile, and draw its reset.
    const int on = 1;
    setsockopt(state_->transport.fd(), IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);
    return idle_state_of(state_->transport);
}

void Connection::poll_for(PollSet& polled) const {
    polled.add(state_->transport.fd(),
               static_cast<short>(state_->output.empty() ? POLLIN : POLLIN | POLLOUT));
}

void Connection::limit_silence(std::chrono::seconds time) {
    const auto set = [&](int level, int name, int value) {
        setsockopt(state_->transport.fd(), level, name, &value, sizeof value);
    };
    const auto seconds = static_cast<int>(time.count());
    set(SOL_SOCKET, SO_KEEPALIVE, 1);
    set(IPPROTO_TCP, TCP_KEEPIDLE, seconds / 2);
    set(IPPROTO_TCP, TCP_KEEPINTVL, 1);
    set(IPPROTO_TCP, TCP_USER_TIMEOUT, seconds * 1000);
}

void Connection::close() {
    state_->transport.close();
}

}  // namespace kvbus::grpc
