#include "launcher/peers/handshake.h"

#include <utility>

#include "base/clock.h"
#include "net/sockets.h"

namespace kvbus::launcher {
namespace {

constexpr Duration warning_interval = std::chrono::seconds{30};
constexpr std::size_t topics_max = 256;
constexpr std::string_view line_prefix = "kvbus ";
constexpr std::string_view consent = "kvbus ok";
constexpr std::string_view not_yet = "kvbus starting";
constexpr std::string_view no_mixing = "etcd and kvbus cannot be members of one cluster";

std::string tls_failure_of(const PeerStream& stream) {
    const bool has_failed = stream.tls() && !stream.tls()->handshake_failure().empty();
    return has_failed ? "the TLS handshake failed: " + stream.tls()->handshake_failure() : "";
}

}  // namespace

std::unique_ptr<PeerStream> Handshakes::connect(const wire::TunnelRoute& route) {
    const std::string member =
        "the member at " + text_of(route.node).substr(std::string_view("tcp://").size());
    Result<Descriptor> connected = connect_tcp(route.node, timeouts_.connect);
    if (!connected) {
        warn(member + " is down", member + " is unreachable: " + connected.error().message);
        return nullptr;
    }
    tune_for_peer(*connected, timeouts_);
    auto peer = std::make_unique<PeerStream>(std::move(*connected), tls_, route.node.host);
    const Result<void> greeted = greet(*peer, route.socket);
    if (greeted) return peer;
    if (!greeted.error().message.empty())
        warn(member, "no connection to " + member + ": " + greeted.error().message);
    return nullptr;
}

Result<void> Handshakes::greet(PeerStream& peer, std::string_view socket) {
    const Instant deadline = monotonic_now() + timeouts_.handshake;
    const bool is_sent = peer.write_all(std::string(line_prefix).append(socket).append("\n"), deadline);
    const std::optional<std::string> answer = is_sent ? peer.read_line(deadline) : std::nullopt;
    if (answer == consent) return {};
    if (answer == not_yet) return Error{Code::unavailable, ""};
    if (const std::string failure = tls_failure_of(peer); !failure.empty())
        return Error{Code::io, failure + (failure.find("alert") == failure.npos
                                              ? ""
                                              : "; that member's log says why it refuses this one")};
    if (answer) return Error{Code::io, "it is no kvbus-etcd; " + std::string(no_mixing)};
    if (monotonic_now() >= deadline)
        return Error{Code::timeout,
                     "the handshake timed out; if that member is far away, raise election-timeout"};
    return Error{Code::io, tls_ ? "it has refused this member; see its log"
                                : "it has stopped, or expects https; see its log"};
}

std::string_view Handshakes::answer(PeerStream& peer, bool is_starting) {
    const std::string address = remote_address_of(peer.fd());
    const Result<std::string_view> socket = admit(peer, address);
    if (!socket && !socket.error().message.empty())
        warn(socket.error().message, "the peer port refuses " + address + ": " + socket.error().message);
    if (!socket) return {};
    const std::string line = std::string(is_starting ? not_yet : consent) + "\n";
    return peer.write_all(line, monotonic_now() + timeouts_.handshake) && !is_starting ? *socket : "";
}

// Nodes probe each other's ports by connecting and closing, so silence is no cause for a warning.
Result<std::string_view> Handshakes::admit(PeerStream& peer, const std::string& address) {
    const std::optional<std::string> line = peer.read_line(monotonic_now() + timeouts_.handshake);
    if (!line) return Error{Code::io, tls_failure_of(peer)};
    if (peer.tls() && !tls_->fits_address(*peer.tls(), address))
        return Error{Code::permission_denied,
                     "its certificate does not name that address; add the address to the certificate, "
                     "or set peer-skip-client-san-verification"};
    for (const std::string_view socket : {wire::peer_socket, wire::joiner_socket})
        if (*line == std::string(line_prefix).append(socket)) return socket;
    return Error{Code::io, "it is no kvbus-etcd, or uses another scheme; " + std::string(no_mixing)};
}

void Handshakes::warn(const std::string& topic, const std::string& line) {
    const std::lock_guard lock(mutex_);
    if (gates_.size() > topics_max) gates_.clear();
    if (gates_.try_emplace(topic, warning_interval).first->second.pass(monotonic_now())) log_warn(line);
}

}  // namespace kvbus::launcher
