// The network between the nodes of a simulation: decides, message by message, whether, when and how often it
// arrives. One thread; all randomness is its own stream.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include <kvbus/types.h>

#include "base/random.h"
#include "base/time.h"
#include "node/ports.h"
#include "sim/plan.h"

namespace kvbus::sim {

class Network {
  public:
    explicit Network(const Plan& plan);

    // When a message that is sent now arrives; several times or never. Valid until the next call. The bulk
    // lane takes longer, and holds nothing else up. All messages of a node share its bandwidth.
    [[nodiscard]] const std::vector<Instant>& send(Instant now, NodeId from, NodeId to,
                                                   node::Lane lane = node::Lane::control,
                                                   std::size_t bytes = 0);
    // The same of a client's connection, which loses and repeats nothing.
    [[nodiscard]] Duration client_delay();

    [[nodiscard]] bool is_cut(Instant now, NodeId from, NodeId to) { return now < link(from, to).cut_until; }
    [[nodiscard]] bool is_clogged(Instant now, NodeId from, NodeId to) {
        return now < link(from, to).clogged_until;
    }
    void cut(NodeId from, NodeId to, Instant until);                     // what is sent is lost
    void clog(NodeId from, NodeId to, Instant until);                    // what is sent waits
    void limit(NodeId from, NodeId to, std::uint64_t bytes_per_second);  // in order, like TCP; until heal()
    void connect(NodeId from, NodeId to);                                // ends both
    void heal();  // for good: nothing is lost or late any more
    [[nodiscard]] Instant last_arrival() const { return last_arrival_; }  // of all that was sent

  private:
    struct Link {
        std::uint64_t loss = 0;  // a chance in millionths
        std::uint64_t mean_us = 0;
        Instant cut_until{};
        Instant clogged_until{};
        std::uint64_t bytes_per_second = 0;  // 0: no limit of its own
        Instant sending_until{};
        std::array<Instant, 2> last_arrival{};  // by lane
    };
    [[nodiscard]] Link& link(NodeId from, NodeId to) {
        return links_[(from.value - 1) * nodes_ + to.value - 1];
    }
    [[nodiscard]] Duration delay(std::uint64_t mean_us);
    [[nodiscard]] bool happens(std::uint64_t millionths) { return random_.below(1'000'000) < millionths; }

    std::uint64_t nodes_;
    Random random_;
    std::uint64_t duplicates_, replays_;  // chances in millionths
    std::uint64_t client_us_;
    std::uint64_t bulk_us_;  // the mean of what comes on top of it
    Duration distance_;
    std::uint64_t bandwidth_;
    std::vector<Instant> sending_until_;  // by node
    bool reorder_;
    std::vector<Link> links_;
    std::vector<Instant> arrivals_;
    Instant last_arrival_{};
};

}  // namespace kvbus::sim
