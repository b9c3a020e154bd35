// A bounded, fair queue between a listening socket and the handler. Each iteration handles a limited number
// of frames, round robin by sender. libzmq therefore never has to stop reading, which some clients could turn
// into an abort (zmq/socket.cc). Loop thread.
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
        std::size_t sender_bytes = 0;  // Both limits include an overhead for each frame.
        std::size_t bytes = 0;
    };
    explicit Intake(const Limits& limits) : limits_(limits) {}
    void set_limits(const Limits& limits) { limits_ = limits; }

    struct Waiting {
        node::Route route;
        std::string body;
    };

    void begin_turn() { frames_in_turn_ = bytes_in_turn_ = 0; }
    // Returns the next queued frame, unless this iteration's budget is spent.
    [[nodiscard]] std::optional<Waiting> next();

    enum class Verdict : std::uint8_t {
        now,      // The caller handles the frame at once.
        later,    // The frame was queued for next().
        refused,  // The sender's queue or the whole queue is full.
    };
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
    std::deque<Sender*> senders_;  // Lists the senders with frames, in round-robin order.
};

}  // namespace kvbus::bus
