// The thread that does everything but disk writes: waits for sockets, descriptors and the handler's deadline,
// and gives the handler one turn after each wait. It owns all of ZeroMQ's sockets.
//
// Every member belongs to the thread that calls run(), with open() and add_source() before it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "base/link_timeouts.h"
#include "bus/handler.h"
#include "bus/peer_sockets.h"
#include "node/ports.h"
#include "wire/key_file.h"
#include "wire/limits.h"
#include "wire/socket_directory.h"
#include "wire/tcp_url.h"

namespace kvbus::bus {

class LocalListener;
class Network;

struct BusOptions {
    wire::TcpUrl listen_client;
    wire::TcpUrl listen_peer;
    int io_threads = 1;  // libzmq's; from 2 on peers and clients have one each
    PeerSockets peer_sockets = PeerSockets::dealer_router;
    std::optional<wire::KeyFile> keys{};         // of a node: both ports then speak CURVE
    std::optional<wire::TcpUrl> listen_plain{};  // with keys: a third port, for clients without
    std::size_t client_frame_bytes_max = wire::limits::client_frame_bytes_max;
    // Of each port: received messages that wait, and unread replies.
    std::uint64_t queue_bytes_max = 96 << 20;
    // Of one lane to one peer. Raft's window and the limit on requests in flight stop a sender earlier, so
    // only a peer that does not read loses frames.
    std::uint64_t peer_unsent_bytes_max = 64 << 20;
    std::optional<wire::SocketDirectory> sockets{};  // in place of all ports
    LinkTimeouts timeouts{};
    // Carries the traffic of peers, and outlives the loop. Of `sockets`, only that of root is then opened.
    Network* network = nullptr;
};

// Counts since open().
struct LoopStats {
    std::uint64_t turns = 0;
    std::uint64_t client_frames_in = 0;
    std::uint64_t client_frames_out = 0;
    std::uint64_t client_frames_dropped = 0;  // answers to clients that were gone or did not read
    std::uint64_t peer_frames_in = 0;
    std::uint64_t peer_frames_out = 0;
    std::uint64_t peer_frames_dropped = 0;            // peer away or not keeping up
    std::uint64_t connected_peer_frames_dropped = 0;  // of those, the latter
    std::uint64_t client_connections = 0;             // accepted
    std::uint64_t client_handshakes = 0;              // of them turned out to speak ZMTP 3
    std::uint64_t peer_connections = 0;
    std::uint64_t peer_handshakes = 0;
    std::uint64_t peers_connected = 0;          // now
    std::uint64_t peers_refusing = 0;           // this node's key, now
    std::uint64_t plain_connections = 0;        // now
    std::uint64_t open_client_connections = 0;  // at both ports
    Duration busy{};                            // not waiting
    double busy_share = 0;                      // of the last second or more; 1 is saturated
};

class Loop {
  public:
    // Listens on both addresses. Errors, with the address in the message: in_use, io.
    [[nodiscard]] static Result<std::unique_ptr<Loop>> open(const BusOptions& options);
    ~Loop();
    Loop(const Loop&) = delete;
    Loop& operator=(const Loop&) = delete;

    [[nodiscard]] node::Transport& transport();
    [[nodiscard]] node::Replies& replies();
    [[nodiscard]] const std::shared_ptr<LocalListener>& local_listener() const;
    void limit_queues(std::uint64_t bytes);  // changes BusOptions::queue_bytes_max for clients
    void flush();                            // sends what would otherwise wait for the end of this turn
    // Gives the node's revision to the clients in this process. Once called, call it after each change.
    void publish(Revision revision);
    void change_over();  // to PeerSockets::dealer_router, after this turn; may be repeated

    // Before run(): calls `readable` in every turn in which `fd` is readable. The descriptor stays the
    // caller's.
    void add_source(int fd, std::function<void()> readable);

    void run(Handler& handler);  // until stop(); then closes the local and the bridged port
    void stop();                 // ends run() after the turn in which it is called

    [[nodiscard]] LoopStats stats() const;
    [[nodiscard]] std::uint64_t send_failures(NodeId peer) const;

  private:
    struct State;
    explicit Loop(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

}  // namespace kvbus::bus
