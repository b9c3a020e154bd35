// The connections that were accepted on a listening socket. Loop thread.
//
// libzmq shows a message only once its last part has come, keeps the parts until then, and bounds neither
// their number nor their sum. So it is watched here what libzmq reads from each connection while none of its
// messages comes through, and one that gives more than any message may have is ended.
//
// A connection whose key was removed is ended at the second look. The node serves it nothing meanwhile, and
// libzmq has the time to send the replies that tell the client why.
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
        std::uint64_t& established;  // the others sent something that is not ZMTP 3, or nothing
    };
    // `port`: its name in the log. `message_bytes_max`: of the largest message that makes sense here.
    Connections(zmq::Socket& socket, std::string_view port, std::uint64_t message_bytes_max, Counts counts)
        : socket_(socket), port_(port), unseen_bytes_max_(message_bytes_max + slack), counts_(counts) {}

    void update(Instant now);  // when the socket has events

    // A message came through. Returns the id of its connection.
    std::uint32_t heard(int descriptor, std::string_view key, std::size_t bytes);
    // Now and then, when all messages that came through have been heard.
    void end_unwanted(Instant now, const std::function<bool(std::string_view key)>& is_refused);
    // After the next wait, when all messages have been heard again. A connection that end_unwanted() suspects
    // may have had a message on its way from libzmq's thread.
    void end_suspects(Instant now);
    [[nodiscard]] bool has_suspects() const { return !suspects_.empty(); }
    [[nodiscard]] bool any() const { return !descriptors_.empty(); }
    [[nodiscard]] std::size_t count() const { return descriptors_.size(); }
    [[nodiscard]] bool has_refused_handshake() const { return has_refused_handshake_; }

    [[nodiscard]] std::vector<node::OpenConnection> list() const;  // without bytes_unread
    [[nodiscard]] std::string address_of(std::uint32_t id) const;
    [[nodiscard]] bool close(Instant now, std::uint32_t id);

    void note_lost_reply(std::uint32_t id);
    [[nodiscard]] bool take_lost_reply(std::uint32_t id);

    void log_refused_frame(Instant now, std::string_view reason);  // at debug, once a second at most

  private:
    static constexpr std::uint64_t slack = 1 << 20;  // for what is just being read

    struct Connection {
        bool is_open = false;
        bool was_heard = false;               // since it was looked at
        bool is_refused = false;              // its key, at the last look
        std::uint64_t received_at_heard = 0;  // bytes, or a little later
        std::string key{};                    // known from its first message on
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
    std::unordered_map<std::uint32_t, int> descriptors_;  // of the open ones, by id
    std::vector<std::uint32_t> suspects_;                 // ids
    std::size_t next_ = 0;                                // to be looked at
    LogGate gate_{std::chrono::minutes{1}};
    LogGate frames_gate_{std::chrono::seconds{1}};
    LogGate handshakes_gate_{std::chrono::seconds{1}};
    std::size_t handshakes_pending_ = 0;
    bool has_refused_handshake_ = false;
};

}  // namespace kvbus::bus
