#include "bus/bridge/join_relay.h"

#include <utility>

#include "base/clock.h"
#include "bus/bridge/zmtp_connection.h"

namespace kvbus::bus {
namespace {

// The longest list of members fits. A side that sends more ahead, or leaves more unread, is cut off.
constexpr std::size_t join_bytes_max = 256 << 10;

void relay(std::unique_ptr<Stream> stream, ZmtpRole role, FramePipe& pipe, Duration handshake_timeout) {
    const bool is_joiner = role == ZmtpRole::dealer;
    FrameQueue& incoming = is_joiner ? pipe.replies : pipe.requests;
    FrameQueue& outgoing = is_joiner ? pipe.requests : pipe.replies;
    ZmtpConnection connection(std::move(stream), role, join_bytes_max, monotonic_now() + handshake_timeout);
    std::optional<std::string> sending;
    while (!connection.is_closed() && pipe.state() != FramePipe::State::closed &&
           incoming.bytes() + outgoing.bytes() < join_bytes_max) {
        PollSet polled;
        connection.poll_for(polled);
        outgoing.poll_for(polled);
        polled.wait(connection.deadline() - monotonic_now());
        outgoing.clear_wake(polled);
        connection.receive(monotonic_now(), polled,
                           [&](std::string frame) { incoming.push(std::move(frame)); });
        incoming.flush();
        if (is_joiner && connection.is_handshake_done()) pipe.accept();
        connection.send([&]() -> std::optional<std::string_view> { return sending = outgoing.pop(); });
    }
    pipe.close();
}

}  // namespace

std::shared_ptr<FramePipe> dial_as_joiner(Network& network, const wire::TcpUrl& member,
                                          Duration handshake_timeout) {
    auto pipe = std::make_shared<FramePipe>();
    network.dial(wire::joiner_socket, {member}, [pipe, handshake_timeout](std::unique_ptr<Stream> stream) {
        relay(std::move(stream), ZmtpRole::dealer, *pipe, handshake_timeout);
    });
    return pipe;
}

void serve_joiner(std::unique_ptr<Stream> stream, LocalListener& node, Duration handshake_timeout) {
    if (const auto pipe = node.connect(wire::joiner_socket))
        relay(std::move(stream), ZmtpRole::router, *pipe, handshake_timeout);
}

}  // namespace kvbus::bus
