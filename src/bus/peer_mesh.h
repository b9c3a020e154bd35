// Carries frames between nodes: one ROUTER that receives from all peers (peer_port.h), and one DEALER per
// peer and lane that only sends (peer_link.h). A peer answers through its own DEALER, so nothing is ever
// routed by an identity. Loop thread.
//
// Lanes are connections of their own: however long a large frame takes, none of the other lane waits behind
// it.
//
// Always: a send never blocks. A frame for a peer that is not connected, or does not keep up, is dropped and
// counted: the bus is lossy by contract, and Raft sends again what matters. While the peer answers, its
// connection stays, whatever becomes of its host name.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "base/log.h"
#include "base/resolver.h"
#include "bus/peer_link.h"
#include "bus/peer_port.h"
#include "node/ports.h"

namespace kvbus::bus {

class PeerMesh final : public node::Transport {
  public:
    PeerMesh(const zmq::Context& context, const BusOptions& options,
             LoopStats& stats);           // counts into `stats`
    [[nodiscard]] Result<void> listen();  // errors: in_use, io

    // Both take effect at the next update().
    void connect(std::span<const Member> nodes) override { wanted_.emplace(nodes.begin(), nodes.end()); }
    void change_over() { sockets_ = PeerSockets::dealer_router; }

    void resolve_again(NodeId node) override;
    void send(NodeId to, std::string frame, node::Lane lane) override;

    [[nodiscard]] std::uint64_t send_failures(NodeId peer) const;

    void flush();

    // In this order, once per turn.
    void update(Instant now);
    void poll_for(PollSet& polled) const;
    [[nodiscard]] Instant deadline();
    void turn(Instant now, const PollSet& polled, Handler& handler);

  private:
    // A node that is to be connected, whether or not it can be.
    struct Peer {
        Member node;
        TcpUrl url;
        bool has_name = false;       // rather than an address
        bool is_unanswered = false;  // a connection proves nothing: another node may have accepted it
        std::uint64_t send_failures = 0;
        Instant next_look_up;
        LogGate gate{std::chrono::minutes{1}};
        TcpUrl address;                       // of the links
        std::unique_ptr<Link> control, bulk;  // both, once there is an address

        // A name may stand for another address by now, as long as the known one does not answer.
        [[nodiscard]] bool lacks_address() const {
            return has_name && (is_unanswered || !control || !control->is_connected());
        }
    };

    void extend_address(const Member& node);
    void choose(const std::vector<Member>& wanted);
    void take_addresses(Instant now);
    void open_links(Peer& peer, const TcpUrl& address);

    zmq::Context context_;
    int io_thread_;
    std::uint64_t unsent_bytes_max_;
    zmq::Curve curve_;
    std::optional<wire::SocketDirectory> socket_directory_;
    LinkTimeouts timeouts_;
    LoopStats& stats_;
    PeerSockets sockets_;
    Network* network_;
    std::optional<PeerPort> port_;  // With a network, the loop has a BridgedPort instead.
    LogGate port_gate_{std::chrono::minutes{1}};
    std::optional<std::vector<Member>> wanted_;
    std::vector<Peer> peers_;
    Resolver resolver_;
};

}  // namespace kvbus::bus
