#include "bus/peer_mesh.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "bus/bridge/bridged_link.h"

namespace kvbus::bus {

constexpr Duration look_up_interval = std::chrono::seconds{1};

PeerMesh::PeerMesh(const zmq::Context& context, const BusOptions& options, LoopStats& stats)
    : context_(context),
      io_thread_(options.io_threads > 1 ? 1 : 0),
      unsent_bytes_max_(options.peer_unsent_bytes_max),
      curve_(options.keys
                 ? zmq::Curve{options.keys->secret_key, options.keys->public_key, options.keys->server_key}
                 : zmq::Curve{}),
      socket_directory_(options.sockets),
      timeouts_(options.timeouts),
      stats_(stats),
      sockets_(options.peer_sockets),
      network_(options.network) {
    if (network_ != nullptr) return;
    port_.emplace(context,
                  options.sockets ? options.sockets->url_of(wire::peer_socket) : text_of(options.listen_peer),
                  io_thread_, options.keys ? options.keys->server_secret_key : "", options.queue_bytes_max,
                  timeouts_, stats);
}

Result<void> PeerMesh::listen() {
    return port_ ? port_->use(sockets_) : Result<void>{};
}

void PeerMesh::flush() {
    for (const Peer& peer : peers_)
        if (peer.control) peer.control->flush();
    for (const Peer& peer : peers_)
        if (peer.bulk) peer.bulk->flush();
}

void PeerMesh::send(NodeId to, std::string frame, node::Lane lane) {
    const auto peer = std::ranges::find(peers_, to, [](const Peer& each) { return each.node.id; });
    Link* link =
        peer == peers_.end() ? nullptr : (lane == node::Lane::bulk ? peer->bulk : peer->control).get();
    const bool sent = link != nullptr && link->send(std::move(frame), lane, unsent_bytes_max_);
    ++(sent ? stats_.peer_frames_out : stats_.peer_frames_dropped);
    if (!sent && link != nullptr && link->is_connected()) ++stats_.connected_peer_frames_dropped;
    if (!sent && peer != peers_.end()) ++peer->send_failures;
}

std::uint64_t PeerMesh::send_failures(NodeId peer) const {
    const auto found = std::ranges::find(peers_, peer, [](const Peer& each) { return each.node.id; });
    return found == peers_.end() ? 0 : found->send_failures;
}

void PeerMesh::resolve_again(NodeId node) {
    for (Peer& peer : peers_)
        if (peer.node.id == node) peer.is_unanswered = true;
}

void PeerMesh::update(Instant now) {
    if (const auto used = listen(); !used && port_gate_.pass(now)) log_warn(used.error().message);
    if (wanted_) choose(*std::exchange(wanted_, std::nullopt));
    take_addresses(now);
    for (Peer& peer : peers_) {
        if (now < peer.next_look_up || !peer.lacks_address()) continue;
        peer.next_look_up = now + look_up_interval;
        resolver_.look_up(peer.url.host, peer.url.port, now);
    }
}

void PeerMesh::poll_for(PollSet& polled) const {
    if (port_) port_->poll_for(polled);
    polled.add(resolver_.fd());
    for (const Peer& peer : peers_) {
        if (!peer.control) continue;
        peer.control->poll_for(polled);
        peer.bulk->poll_for(polled);
    }
}

Instant PeerMesh::deadline() {
    Instant first = port_ ? port_->deadline() : never;
    for (const Peer& peer : peers_) {
        if (peer.lacks_address()) first = std::min(first, peer.next_look_up);
        if (peer.control) first = std::min({first, peer.control->deadline(), peer.bulk->deadline()});
    }
    return first;
}

void PeerMesh::turn(Instant now, const PollSet& polled, Handler& handler) {
    if (port_) port_->turn(now, polled, handler);
    bool may_have_older_peer = port_ && port_->has_refused_handshake();
    stats_.peers_connected = stats_.peers_refusing = 0;
    for (const Peer& peer : peers_) {
        if (!peer.control) continue;
        peer.control->turn(now, polled, sockets_, handler);
        peer.bulk->turn(now, polled, sockets_, handler);
        if (peer.control->is_connected()) ++stats_.peers_connected;
        if (peer.control->is_refused()) ++stats_.peers_refusing;
        if (peer.control->is_connected_by_push()) may_have_older_peer = true;
    }
    if (sockets_ == PeerSockets::tentative && may_have_older_peer) {
        sockets_ = PeerSockets::push_pull;
        log_info(
            "a peer may run an older release: the peer port uses PUSH and PULL until the level is raised");
    }
}

// A new scheme, or a further URL, is no reason to drop a connection.
void PeerMesh::extend_address(const Member& node) {
    const auto peer = std::ranges::find(peers_, node.id, [](const Peer& each) { return each.node.id; });
    const auto address = wire::PeerAddress::parse(node.peer_url);
    if (peer == peers_.end() || !peer->control || !address ||
        !address->includes(*wire::PeerAddress::parse(peer->node.peer_url)))
        return;
    peer->node.peer_url = node.peer_url;
    peer->control->dial_in_future(*address);
    peer->bulk->dial_in_future(*address);
}

void PeerMesh::choose(const std::vector<Member>& wanted) {
    for (const Member& node : wanted)
        extend_address(node);
    const auto is_same = [](const Member& a, const Member& b) {
        return a.id == b.id && a.peer_url == b.peer_url;
    };
    std::erase_if(peers_, [&](const Peer& peer) {
        return std::ranges::none_of(wanted, [&](const Member& node) { return is_same(node, peer.node); });
    });
    for (const Member& node : wanted) {
        if (std::ranges::any_of(peers_, [&](const Peer& peer) { return is_same(node, peer.node); })) continue;
        const auto address = wire::PeerAddress::parse(node.peer_url);
        if (!address || address->primary.host == "*") {
            log_warn(fmt::format("cannot connect to '{}': name an address of the member '{}'", node.peer_url,
                                 node.name));
            continue;
        }
        const TcpUrl& url = address->primary;
        peers_.push_back({.node = node, .url = url, .has_name = !is_address(url.host)});
        if (!peers_.back().has_name || network_ != nullptr) open_links(peers_.back(), url);
    }
}

void PeerMesh::take_addresses(Instant now) {
    for (const LookUp& found : resolver_.take()) {
        for (Peer& peer : peers_) {
            if (peer.url.host != found.host || peer.url.port != found.port || !peer.lacks_address()) continue;
            peer.is_unanswered = false;
            if (!found.address.empty()) {
                open_links(peer, {found.address, found.port, found.address.find(':') != found.address.npos});
            } else if (peer.gate.pass(now)) {
                log_warn(
                    fmt::format("the address of member '{}', {}, cannot be looked up: {}; it is tried again",
                                peer.node.name, peer.node.peer_url, found.failure));
            }
        }
    }
}

void PeerMesh::open_links(Peer& peer, const TcpUrl& address) {
    if (address == peer.address) return;
    peer.address = address;
    // A Network looks the names up itself, each time that it dials.
    if (network_ != nullptr && peer.control && !peer.control->is_connected()) return;
    std::optional<TunnelRoute> tunnel;
    if (socket_directory_) tunnel.emplace(*socket_directory_, wire::peer_socket, peer.url);
    const auto open = [&](node::Lane lane) -> std::unique_ptr<Link> {
        if (network_ != nullptr)
            return std::make_unique<BridgedLink>(
                context_, *network_,
                BridgedLink::Target{peer.node.id, *wire::PeerAddress::parse(peer.node.peer_url)}, lane,
                timeouts_);
        return std::make_unique<PeerLink>(context_, io_thread_, peer.node, lane, address, curve_, tunnel,
                                          timeouts_);
    };
    peer.control = open(node::Lane::control);
    peer.bulk = open(node::Lane::bulk);
}

}  // namespace kvbus::bus
