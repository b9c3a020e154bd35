// Asks the leader for the remaining TTL of delegated leases. Owned by the loop thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "node/answers.h"
#include "node/leases/delegated_leases.h"
#include "node/peers.h"
#include "node/replica.h"

namespace kvbus::node {

class LeaseTimes {
  public:
    LeaseTimes(const Config& config, const Replica& replica, const DelegatedLeases& delegated, Peers& peers,
               Answers& answers)
        : config_(config),
          replica_(replica),
          delegated_(delegated),
          peers_(peers),
          answers_(answers),
          next_id_(config.session.value >> 1) {}

    struct Waiting {
        Requester requester;
        Instant deadline;
        wire::LeaseStatusRequest request;
        Instant asked{};
    };

    // Returns nothing if the leader has to be asked.
    [[nodiscard]] std::optional<std::chrono::milliseconds> known(Instant now, LeaseId lease) const {
        return delegated_.time_left(now, lease);
    }
    void ask_leader(Instant now, Waiting waiting);
    // Returns nothing if the request has already ended.
    [[nodiscard]] std::optional<Waiting> take(const wire::LeaseTimeReply& reply);
    // Repeats overdue questions. Returns the requests that have timed out, or no longer need the leader.
    [[nodiscard]] std::vector<Waiting> take_overdue(Instant now);
    [[nodiscard]] bool empty() const { return waiting_.empty(); }

    void on_request(Instant now, NodeId from, const wire::LeaseTimeRequest& request);

  private:
    void send(Instant now, std::uint64_t id, Waiting& waiting);

    const Config& config_;
    const Replica& replica_;
    const DelegatedLeases& delegated_;
    Peers& peers_;
    Answers& answers_;
    std::map<std::uint64_t, Waiting> waiting_;
    std::uint64_t next_id_;  // Starts at random, so that a reply to the previous process does not match.
};

}  // namespace kvbus::node
