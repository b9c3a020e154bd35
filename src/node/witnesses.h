// A node's part in raft/witness.h: it tells witnesses of the members, their epochs and their keys, passes on
// the witness's report, and raises the alarm WITNESS. Owned by the loop thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/auth/gate.h"
#include "node/health/monitor.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

// A witness has no use for any other frame, so it cannot ask for data or change any.
[[nodiscard]] bool may_come_from_witness(const wire::PeerBody& body);

class Witnesses {
  public:
    Witnesses(const Config& config, Replica& replica, const Members& members, const HealthMonitor& health,
              Gate& gate, Alarms& alarms);

    // A member prepares the WitnessConfig in case it leads, and a witness adopts the one that it has got.
    void update_witness_config();
    void update_alarm(Instant now);

    void on_greeting(NodeId from, const wire::Greeting& greeting);
    void add_report_to(wire::NodeStatus& status) const;

  private:
    [[nodiscard]] std::string alarm_message(Instant now) const;  // Empty if all is well.
    [[nodiscard]] std::string names_of(const std::vector<NodeId>& nodes, const char* conjunction) const;

    const Config& config_;
    Replica& replica_;
    const Members& members_;
    const HealthMonitor& health_;
    Gate& gate_;
    Alarms& alarms_;

    raft::Membership configured_members_;
    std::optional<std::uint64_t> configured_auth_revision_;
    Blob adopted_keys_;

    NodeId reporter_;  // The witness that has sent version_ and report_.
    std::string version_;
    wire::WitnessReport report_;
};

}  // namespace kvbus::node
