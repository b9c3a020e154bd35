// etcd's API inside one process of a simulated node: two production Gateways with one SharedState, their
// pipes to the node, and their calls. One thread.
//
// Invariant: it takes no turn while its node is paused, or after that process has died.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/etcd/client_call.h"

namespace kvbus::sim {

class ApiProcess : public std::enable_shared_from_this<ApiProcess> {
  public:
    ApiProcess(EtcdClients& clients, Replica& replica);

    [[nodiscard]] bool is_alive() const { return replica_.is_up() && replica_.lives() == life_; }
    void wake();
    void deliver(std::string_view address, std::string frame);  // Delivers a reply of the node.

    void start_calls(MakeCall make, int count = 1);  // Does nothing until the node has answered.
    [[nodiscard]] std::vector<std::unique_ptr<ClientCall>>& calls() { return calls_; }

    // Stands in for many other clients, which take most of the memory and of the admission slots.
    void draw_pressure();
    void end_pressure();
    void shut_down();
    [[nodiscard]] std::string leak() const;  // Returns a resource that is still in use, or "".

  private:
    [[nodiscard]] std::shared_ptr<FramePipe> dial();
    void plan_turn(Instant due);
    void turn();
    void note_leader();
    void tick(Instant now);

    EtcdClients& clients_;
    Replica& replica_;
    const std::uint64_t life_ = replica_.lives();
    etcd::Options options_;
    etcd::SharedState shared_;
    etcd::Quota::Charge other_calls_{shared_.quotas.waiting_calls};
    std::map<std::string, std::shared_ptr<FramePipe>, std::less<>> pipes_;  // The keys are addresses.
    std::deque<etcd::Gateway> gateways_;
    std::int64_t highest_revision_ = 0;
    std::vector<std::unique_ptr<EtcdConnection>> connections_;
    std::vector<std::unique_ptr<ClientCall>> calls_;
    etcd::LeaderState leader_ = etcd::LeaderState::in_election;
    Instant next_tick_{};  // It follows the node's clock.
    Instant next_turn_ = never;
};

}  // namespace kvbus::sim
