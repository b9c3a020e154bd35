// Frames on their way from a listening socket to the handler: as many in each turn as it has time for, while
// the others wait here, each sender's behind its own. So what waits has a limit, and libzmq never has to stop
// reading, which some clients would turn into the end of the process (zmq/socket.cc). Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "node/ports.h"

namespace kvbus::bus {

class Intake {
  public:
    struct Limits {
        std::size_t sender_bytes = 0;  // that wait, with an overhead for each frame
        std::size_t bytes = 0;
    };
    explicit Intake(const Limits& limits) : limits_(limits) {}
    void set_limits(const Limits& limits) { limits_ = limits; }

    struct Waiting {
        node::Route route;
        std::string body;
    };

    void begin_turn();
    // The next of those that waited, while there is time in this turn.
    [[nodiscard]] std::optional<Waiting> next();

    enum class Verdict : std::uint8_t {
        now,      // it is this frame's turn
        later,    // next() will give it
        refused,  // too much waits already, of this sender or of all
    };
    // Of a frame that was just read.
    [[nodiscard]] Verdict offer(const node::Route& route, std::string_view body);

    [[nodiscard]] bool empty() const { return senders_.empty(); }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

  private:
    struct Sender {
        std::deque<Waiting> frames;
        std::size_t bytes = 0;
    };
    [[nodiscard]] bool has_time() const;
    void take_time(std::size_t bytes);

    Limits limits_;
    std::size_t bytes_ = 0;
    std::size_t frames_in_turn_ = 0;
    std::size_t bytes_in_turn_ = 0;
    std::unordered_map<std::string, Sender> by_address_;
    std::deque<Sender*> senders_;  // those with frames, in the order of their turns
};

}  // namespace kvbus::bus
