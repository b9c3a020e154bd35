// Tracks the connections of a listening socket. Loop thread.
//
// libzmq buffers the parts of an incomplete message without any limit. This class counts the bytes that a
// connection has sent since its last complete message, and closes it if they exceed the largest message.
//
// A connection with a revoked key is closed at the second check, so that libzmq can still send the errors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/log.h"
#include "base/time.h"
#include "node/ports.h"
#include "zmq/socket.h"

namespace kvbus::bus {

class Connections {
  public:
    struct Counts {
        std::uint64_t& accepted;
        std::uint64_t& established;  // Counts the connections that completed a ZMTP 3 handshake.
    };
    // `port` names the port in the log.
    Connections(zmq::Socket& socket, std::string_view port, std::uint64_t message_bytes_max, Counts counts)
        : socket_(socket), port_(port), unseen_bytes_max_(message_bytes_max + slack), counts_(counts) {}

    void update(Instant now);  // Call it when the socket has events.

    // Records a complete message, and returns the id of its connection.
    std::uint32_t heard(int descriptor, std::string_view key, std::size_t bytes);
    // Call it periodically, after all received messages were passed to heard().
    void end_unwanted(Instant now, const std::function<bool(std::string_view key)>& is_refused);
    // Call it after the next poll and drain, since a suspect's message may have been in libzmq's thread.
    void end_suspects(Instant now);
    [[nodiscard]] bool has_suspects() const { return !suspects_.empty(); }
    [[nodiscard]] bool is_open(std::uint32_t id) const { return descriptors_.contains(id); }
    [[nodiscard]] bool any() const { return !descriptors_.empty(); }
    [[nodiscard]] std::size_t count() const { return descriptors_.size(); }
    [[nodiscard]] bool has_refused_handshake() const { return has_refused_handshake_; }

    [[nodiscard]] std::vector<node::OpenConnection> list() const;  // Leaves bytes_unread at 0.
    [[nodiscard]] std::string address_of(std::uint32_t id) const;
    [[nodiscard]] bool close(Instant now, std::uint32_t id);

    void note_lost_reply(std::uint32_t id);
    [[nodiscard]] bool take_lost_reply(std::uint32_t id);

    void log_refused_frame(Instant now, std::string_view reason);  // Logs at most once a second.

  private:
    static constexpr std::uint64_t slack = 1 << 20;  // Allows for the bytes that libzmq is reading.

    struct Connection {
        bool is_open = false;
        bool was_heard = false;               // A message has arrived since the last check.
        bool is_refused = false;              // The last check found the key revoked.
        std::uint64_t received_at_heard = 0;  // The kernel's byte count, soon after the last message.
        std::string key{};                    // Set by the first message.
        std::uint32_t id = 0;
        Instant began{};
        std::uint64_t bytes_in = 0;
        bool has_lost_reply = false;
    };

    void ended(Instant now, Connection& connection);

    zmq::Socket& socket_;
    std::string_view port_;
    std::uint64_t unseen_bytes_max_;
    Counts counts_;
    std::vector<Connection> by_descriptor_;
    std::unordered_map<std::uint32_t, int> descriptors_;  // Maps the ids of open connections.
    std::vector<std::uint32_t> suspects_;
    std::size_t next_ = 0;  // The next check continues at this descriptor.
    LogGate gate_{std::chrono::minutes{1}};
    LogGate frames_gate_{std::chrono::seconds{1}};
    LogGate handshakes_gate_{std::chrono::seconds{1}};
    std::size_t handshakes_pending_ = 0;
    bool has_refused_handshake_ = false;
};

}  // namespace kvbus::bus
