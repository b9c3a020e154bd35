// Requests for the status of a delegated lease, while the leader is asked how long that lease has left. Owned
// by the loop thread.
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
        Asker asker;
        Instant deadline;
        wire::LeaseStatusRequest request;
        Instant asked{};
    };

    // Nothing: this node does not know, and the request has to wait.
    [[nodiscard]] std::optional<std::chrono::milliseconds> known(Instant now, LeaseId lease) const {
        return delegated_.time_left(now, lease);
    }
    void ask_leader(Instant now, Waiting waiting);
    // The request that a reply is for; nothing if that request has ended.
    [[nodiscard]] std::optional<Waiting> take(const wire::LeaseTimeReply& reply);
    // Asks again where a reply is overdue. Returns the requests that are out of time, or that no other node
    // has to answer any more.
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
    std::map<std::uint64_t, Waiting> waiting_;  // by id
    std::uint64_t next_id_;  // random at first: a reply to the process before must not match
};

}  // namespace kvbus::node
