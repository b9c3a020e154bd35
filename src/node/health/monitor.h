// Finds out whether this node is fit to serve. Raises CORRUPT when its state differs from the other nodes'
// (verifier.h) and SPLIT when another cluster claims it (strangers.h), and logs why it has no leader
// (outage.h). The other two alarms are measured by full_disk.h. Owned by the loop thread.
#pragma once

#include <optional>
#include <string>

#include "node/health/alarms.h"
#include "node/health/outage.h"
#include "node/health/strangers.h"
#include "node/health/verifier.h"
#include "node/membership/members.h"
#include "node/peers.h"
#include "node/replica.h"

namespace kvbus::node {

class HealthMonitor {
  public:
    // `corrupt`: Boot::corrupt.
    HealthMonitor(const Config& config, Replica& replica, Disk& disk, Peers& peers, const Members& members,
                  Alarms& alarms, const std::optional<std::string>& corrupt, Instant now);

    void heard(Instant now, NodeId from) {
        outage_.heard(now, from);
        other_foundings_.forget(from);
    }
    void on_peer_lost(NodeId peer) { other_foundings_.forget(peer); }
    void on_other_founding(Instant now, const wire::PeerFrame& frame);
    [[nodiscard]] Instant last_heard(NodeId from) const { return outage_.last_heard(from); }
    void on_foreign_greeting(Instant now, NodeId from, const wire::Greeting& greeting) {
        strangers_.greeted(now, from, greeting);
    }
    [[nodiscard]] Verifier& verifier() { return verifier_; }  // for its inputs

    // Once in each turn. True means that the standing of the state has changed: see Alarms::is_trusted().
    [[nodiscard]] bool look_for_other_foundings(Instant now);
    void look_for_strangers(Instant now);
    void log_outage(Instant now, bool disk_is_empty, bool is_old_copy, bool fetches_snapshot);
    [[nodiscard]] bool verify(Instant now);
    [[nodiscard]] Instant deadline() const;

    // The error for clients of a node that began a cluster alone, and may have done so by mistake.
    [[nodiscard]] std::optional<Error> refusal_alone(Instant now) const;

  private:
    const Config& config_;
    Replica& replica_;
    Disk& disk_;
    Peers& peers_;
    const Members& members_;
    Alarms& alarms_;

    Verifier verifier_;
    Verifier::Standing standing_ = verifier_.standing();  // as of verify(); CORRUPT is raised unless good
    Outage outage_;
    Strangers strangers_;
    Strangers other_foundings_;  // nodes with this cluster's id and another history
    Instant started_;
    bool had_data_ = replica_.machine.revision() > Revision{1};  // at the start
    bool began_by_mistake_ = false;                              // its cluster, while SPLIT is raised
};

}  // namespace kvbus::node
