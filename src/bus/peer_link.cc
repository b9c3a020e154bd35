#include "bus/peer_link.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/random.h"

namespace kvbus::bus {
namespace {

using namespace std::chrono_literals;

constexpr Duration change_over_pause = 500ms;  // The peer needs time to reach the level too.
constexpr int dealers_refused_to_warn = 5;
constexpr int handshakes_failed_to_warn = 10;
constexpr Duration replaced_stays = 1s;

}  // namespace

PeerLink::PeerLink(zmq::Context context, int io_thread, Member peer, node::Lane lane, const TcpUrl& address,
                   const zmq::Curve& curve, std::optional<TunnelRoute> tunnel, const LinkTimeouts& timeouts)
    : context_(std::move(context)),
      options_{.frame_bytes_max = 1 << 10,  // The peer sends nothing back.
               .received_max = 1,
               .sent_max = lane == node::Lane::bulk ? queued_chunks_max : 0,
               .io_thread = io_thread,
               .curve = curve,
               .timeouts = timeouts},
      peer_(std::move(peer)),
      tunnel_(std::move(tunnel)),
      url_(tunnel_ ? tunnel_->url() : text_of(address)),
      own_server_key_(curve.server_key),
      logs_(lane == node::Lane::control),
      crash_detector_(lane, address, timeouts.connect) {}

bool PeerLink::send(std::string frame, node::Lane lane, std::uint64_t unsent_bytes_max) {
    auto& socket = connected_ ? connected_ : connecting_;  // connecting_ may have connected meanwhile.
    const auto& unsent = lane == node::Lane::forwarded ? unsent_forwarded_ : unsent_;
    return socket && unsent->bytes < unsent_bytes_max && socket->send_counted(std::move(frame), unsent);
}

void PeerLink::poll_for(PollSet& polled) const {
    if (connecting_) polled.add(connecting_->events_fd());
    if (connected_) polled.add(connected_->events_fd());
    crash_detector_.poll_for(polled);
}

Instant PeerLink::deadline() const {
    return std::min({next_connect_, crash_detector_.deadline(), replaced_until_});
}

void PeerLink::turn(Instant now, const PollSet& polled, PeerSockets own, Handler& handler) {
    if (connected_ && polled.is_ready(connected_->events_fd())) read_connected(now);
    if (connecting_ && polled.is_ready(connecting_->events_fd())) read_connecting(now);
    if (crash_detector_.has_found_crash(now)) handler.peer_lost(monotonic_now(), peer_.id);
    if (own == PeerSockets::dealer_router && is_connected_by_push() && !connecting_)
        next_connect_ = std::min(next_connect_, now + change_over_pause);
    if (now >= next_connect_) connect(now, own, handler);
    if (now >= replaced_until_) {
        replaced_.reset();
        replaced_until_ = never;
    }
}

void PeerLink::connect(Instant now, PeerSockets own, const Handler& handler) {
    const bool has_keys = !own_server_key_.empty();
    if (has_keys) {
        std::vector<std::string> keys{own_server_key_};
        std::ranges::remove_copy(handler.cluster_keys(), std::back_inserter(keys), own_server_key_);
        options_.curve.server_key = keys[server_keys_tried_ % keys.size()];
    }
    const bool pushes = !has_keys && !tunnel_ && (own == PeerSockets::push_pull) != tries_other_type_;
    options_.type = pushes ? zmq::Type::push : zmq::Type::dealer;
    options_.routing_id = pushes ? "" : std::to_string(random_seed());
    auto socket = zmq::Socket::connect(context_, url_, options_);
    next_connect_ = socket ? never : now + failure_pause;
    if (socket) {
        connecting_ = std::move(*socket);
    } else if (gate_.pass(now)) {
        log_warn(socket.error().message);
    }
}

void PeerLink::read_connecting(Instant now) {
    using Kind = zmq::Event::Kind;
    while (const auto event = connecting_ ? connecting_->next_event() : std::nullopt) {
        if (event->kind == Kind::handshake_failed) failure_ = event->failure;
        if (event->kind == Kind::connect_failed) is_refused_ = false;
        if (event->kind == Kind::connect_failed && tunnel_) tunnel_->request();
        if (event->kind == Kind::ended) handshake_failed(now, std::exchange(failure_, {}));
        // A port that has closed may come back with either type, so the tries begin again.
        if (event->kind == Kind::ended || (event->kind == Kind::connect_failed && tries_other_type_))
            return retry(now);
        if (event->kind != Kind::established) continue;
        if (connected_) replaced_until_ = now + replaced_stays;
        replaced_ = std::exchange(connected_, std::exchange(connecting_, std::nullopt));
        connected_type_ = options_.type;
        tries_other_type_ = false;
        dealers_refused_ = handshakes_failed_ = 0;
        is_refused_ = false;
        crash_detector_.connected();
        return read_connected(now);
    }
}

void PeerLink::read_connected(Instant now) {
    while (const auto event = connected_ ? connected_->next_event() : std::nullopt) {
        if (event->kind != zmq::Event::Kind::ended) continue;
        connected_.reset();
        connecting_.reset();
        next_connect_ = now + reconnect_pause;
        crash_detector_.disconnected(now);
    }
}

void PeerLink::handshake_failed(Instant now, zmq::Event::Failure failure) {
    using Failure = zmq::Event::Failure;
    is_refused_ = failure == Failure::refused;
    if (!is_refused_) ++server_keys_tried_;
    const bool has_keys = !own_server_key_.empty();
    if (!has_keys && failure != Failure::mechanism) return;
    if (!logs_ || is_refused_ || ++handshakes_failed_ < handshakes_failed_to_warn || !gate_.pass(now)) return;
    log_warn("member " + peer_.name + " at " + url_ +
             (has_keys ? " ends each handshake: it has no keys, those of another cluster, or does not know "
                         "this member's yet"
                       : " has keys, and this member has none: start it with its kvd.key"));
}

void PeerLink::retry(Instant now) {
    connecting_.reset();
    if (!connected_) {
        tries_other_type_ = !tries_other_type_;
        next_connect_ = tries_other_type_ ? now : now + failure_pause;
    } else if (logs_ && ++dealers_refused_ >= dealers_refused_to_warn && gate_.pass(now)) {
        // The greeting of an older release, which would name it, cannot reach this node's ROUTER.
        log_warn(peer_.name +
                 " runs kvbus with a PULL socket, below the cluster's level. Unless it is still catching up, "
                 "its release cannot follow; install a newer release there");
    }
}

}  // namespace kvbus::bus
