#include "launcher/peers/handshake.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "net/dial.h"
#include "net/sockets.h"

namespace kvbus::launcher {
namespace {

constexpr Duration warning_interval = std::chrono::seconds{30};
constexpr std::size_t topics_max = 256;
constexpr std::string_view line_prefix = "kvbus ";
constexpr std::string_view accepted_line = "kvbus ok";
constexpr std::string_view starting_line = "kvbus starting";
constexpr std::string_view no_mixing = "etcd and kvbus cannot be members of one cluster";

std::string tls_failure_of(const PeerStream& stream) {
    const bool has_failed = stream.tls() && !stream.tls()->handshake_failure().empty();
    return has_failed ? "the TLS handshake failed: " + stream.tls()->handshake_failure() : "";
}

}  // namespace

// A member may have restarted with https before its URLs were updated, so TLS is tried after http. The
// reverse would let the network switch TLS off.
std::vector<EtcdUrl> Handshakes::urls_to_try(const wire::PeerAddress& member) const {
    const auto initial =
        std::ranges::find(options_.initial_members, member.primary, &wire::PeerAddress::primary);
    std::vector<EtcdUrl> urls =
        member.urls.empty() && initial != options_.initial_members.end() ? initial->urls : member.urls;
    if (urls.empty()) urls = {{std::ranges::all_of(options_.listen, &EtcdUrl::has_tls), member.primary}};
    std::ranges::stable_sort(urls, std::greater{}, &EtcdUrl::has_tls);
    for (EtcdUrl url : std::vector(urls))
        if (tls_ && !std::exchange(url.has_tls, true)) urls.push_back(url);
    return urls;
}

std::unique_ptr<PeerStream> Handshakes::connect(std::string_view socket, const wire::PeerAddress& member) {
    std::string failures;
    for (const EtcdUrl& url : urls_to_try(member)) {
        auto peer = connect_at(socket, reachable(url));
        if (peer) return std::move(*peer);
        if (peer.error().code == Code::unavailable) return nullptr;  // The member is still starting.
        const std::string& reason = peer.error().message;
        if (failures.find(reason) == failures.npos)
            failures.append(failures.empty() ? "" : "; ").append(reason);
    }
    warn(failures, failures);
    return nullptr;
}

Result<std::unique_ptr<PeerStream>> Handshakes::connect_at(std::string_view socket, const EtcdUrl& url) {
    const std::string text = text_of(url), member = "the member at " + text.substr(text.find("//") + 2);
    Result<Dialed> dialed =
        url.socket_path.empty() ? dial(url.address, never, timeouts_.connect) : dial_unix(url.socket_path);
    if (!dialed) return dialed.error();
    if (!dialed->socket) return Error{Code::io, member + " is unreachable: " + dialed->failure};
    tune_for_peer(dialed->socket, timeouts_);
    auto peer = std::make_unique<PeerStream>(std::move(dialed->socket), url.has_tls ? tls_ : nullptr,
                                             url.address.host);
    const Result<void> greeted = greet(*peer, socket);
    if (greeted) return peer;
    if (greeted.error().code == Code::unavailable) return greeted.error();
    return Error{Code::io, "no connection to " + member + ": " + greeted.error().message};
}

Result<void> Handshakes::greet(PeerStream& peer, std::string_view socket) {
    const Instant deadline = monotonic_now() + timeouts_.handshake;
    const bool is_sent = peer.write_all(std::string(line_prefix).append(socket).append("\n"), deadline);
    const std::optional<std::string> answer = is_sent ? peer.read_line(deadline) : std::nullopt;
    if (answer == accepted_line) return {};
    if (answer == starting_line) return Error{Code::unavailable};
    if (const std::string failure = tls_failure_of(peer); !failure.empty())
        return Error{Code::io, failure + (failure.find("alert") == failure.npos
                                              ? ""
                                              : "; that member's log says why it refuses this one")};
    if (answer) return Error{Code::io, "it is no kvbus-etcd; " + std::string(no_mixing)};
    if (monotonic_now() >= deadline)
        return Error{Code::timeout,
                     "the handshake timed out; if that member is far away, raise election-timeout"};
    return Error{Code::io, peer.tls() ? "it has refused this member; see its log"
                                      : "it has stopped, or expects https; see its log"};
}

std::string_view Handshakes::answer(PeerStream& peer, bool is_starting) {
    const std::string address = remote_address_of(peer.fd());
    const Result<std::string_view> socket = admit(peer, address);
    if (!socket && !socket.error().message.empty())
        warn(socket.error().message, "the peer port refuses " + address + ": " + socket.error().message);
    if (!socket) return {};
    const std::string line = std::string(is_starting ? starting_line : accepted_line) + "\n";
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
