#include "client/connection.h"

#include "wire/limits.h"

namespace kvbus::client {
namespace {

// libzmq counts frames, whatever their size. Further ones wait at the node, which bounds their bytes.
constexpr int unread_frames_max = 32;

}  // namespace

Result<Connection> Connection::open(const zmq::Context& context, const std::string& url, const OwnKey& own,
                                    const std::string& cluster_key, const LinkTimeouts& timeouts) {
    const zmq::Options options{.type = zmq::Type::dealer,
                               .frame_bytes_max = wire::limits::reply_frame_bytes_max,
                               .received_max = unread_frames_max,
                               .sent_max = 256,
                               .linger_ms = 200,  // for the last requests
                               .reconnect_ms_max = 100,
                               .curve = {own.secret_key, own.public_key, cluster_key},
                               .timeouts = timeouts};
    auto socket = zmq::Socket::connect(context, url, options);
    if (!socket) return socket.error();
    return Connection(std::move(*socket), own.path);
}

LinkEvent Connection::failed_handshake(bool is_reported) {
    const zmq::Event::Failure failure = std::exchange(failure_, {});
    if (failure == zmq::Event::Failure::refused)
        return {.reason = "it does not know the key of " + key_path_, .is_refused = true};
    if (failure == zmq::Event::Failure::mechanism)
        return {.reason = key_path_.empty() ? "it lets in clients with a key only"
                                            : "it has no keys, and this client has " + key_path_,
                .is_refused = true};
    if (key_path_.empty())
        return {.reason = is_reported ? "it does not speak ZeroMQ, or it takes a key; kvctl takes etcd's "
                                        "port as http:// or https://"
                                      : "connection closed by the other side"};
    return {.reason = "it ended the handshake: " + key_path_ +
                      " may be of another cluster, or its server-key outdated",
            .is_handshake_failed = true};
}

std::optional<LinkEvent> Connection::next_event() {
    using Kind = zmq::Event::Kind;
    using Failure = zmq::Event::Failure;
    while (const auto event = socket_.next_event()) {
        const Kind before = std::exchange(last_event_, event->kind);
        if (event->kind == Kind::established) return LinkEvent{true, {}};
        if (event->kind == Kind::connect_failed) return LinkEvent{false, "connection refused, or no answer"};
        if (event->kind == Kind::handshake_failed && event->failure != Failure::other)
            failure_ = event->failure;
        if (event->kind != Kind::ended) continue;
        if (before == Kind::established) return LinkEvent{false, "connection lost"};
        return failed_handshake(before == Kind::handshake_failed);
    }
    return std::nullopt;
}

}  // namespace kvbus::client
