#include "client/connection.h"

#include "wire/limits.h"

namespace kvbus::client {

Result<Connection> Connection::open(const zmq::Context& context, const std::string& url) {
    const zmq::Options options{
        .type = zmq::Type::dealer,
        .frame_bytes_max = 2 * wire::limits::reply_bytes_max,  // the largest reply may join others in a frame
        .received_max = 1024,
        .sent_max = 256,
        .linger_ms = 200,  // for the last requests
        .reconnect_ms_max = 100};
    auto socket = zmq::Socket::connect(context, url, options);
    if (!socket) return socket.error();
    return Connection(std::move(*socket));
}

std::optional<LinkEvent> Connection::next_event() {
    using Kind = zmq::Event::Kind;
    while (const auto event = socket_.next_event()) {
        const Kind before = std::exchange(last_event_, event->kind);
        if (event->kind == Kind::established) return LinkEvent{true, {}};
        if (event->kind == Kind::connect_failed) return LinkEvent{false, "connection refused, or no answer"};
        if (event->kind != Kind::ended) continue;
        if (before == Kind::handshake_failed) return LinkEvent{false, "it does not speak ZeroMQ"};
        if (before == Kind::established) return LinkEvent{false, "connection lost"};
        return LinkEvent{false, "connection closed by the other side"};
    }
    return std::nullopt;
}

}  // namespace kvbus::client
