// Decides whether this member may serve. Raises CORRUPT (verifier.h, scrubber.h) and SPLIT (foreign_peers.h),
// and logs why there is no leader (outage.h). full_disk.h measures the other alarms. Loop thread.
#pragma once

#include <optional>
#include <string>

#include "node/health/alarms.h"
#include "node/health/foreign_peers.h"
#include "node/health/outage.h"
#include "node/health/scrubber.h"
#include "node/health/verifier.h"
#include "node/membership/members.h"
#include "node/peers.h"
#include "node/replica.h"

namespace kvbus::node {

class HealthMonitor {
  public:
    HealthMonitor(const Config& config, Replica& replica, Disk& disk, Peers& peers, const Members& members,
                  Alarms& alarms, const std::optional<std::string>& corrupt, Instant now);

    void heard(Instant now, NodeId from) { outage_.heard(now, from); }
    void on_same_history(NodeId peer) { other_foundings_.forget(peer); }
    void on_peer_lost(NodeId peer) { other_foundings_.forget(peer); }
    void on_other_founding(Instant now, const wire::PeerFrame& frame);
    [[nodiscard]] Instant last_heard(NodeId from) const { return outage_.last_heard(from); }
    void on_foreign_greeting(Instant now, NodeId from, const wire::Greeting& greeting) {
        foreign_peers_.greeted(now, from, greeting);
    }
    [[nodiscard]] Verifier& verifier() { return verifier_; }

    // Call these once in each iteration. They return true if Alarms::is_trusted() may have changed.
    [[nodiscard]] bool check_other_foundings(Instant now);
    void check_foreign_peers(Instant now);
    void log_outage(Instant now, bool disk_is_empty, bool is_old_copy, bool fetches_snapshot);
    [[nodiscard]] bool scrub(Instant now);
    [[nodiscard]] bool verify(Instant now);
    [[nodiscard]] Instant deadline() const;

    [[nodiscard]] bool is_damaged() const { return is_damaged_; }

    // The error for clients of a node that began a cluster alone, and may have done so by mistake.
    [[nodiscard]] std::optional<Error> refusal_alone(Instant now) const;

  private:
    [[nodiscard]] std::string describe_split(const std::string& others) const;

    const Config& config_;
    Replica& replica_;
    Disk& disk_;
    Peers& peers_;
    const Members& members_;
    Alarms& alarms_;

    Verifier verifier_;
    Verifier::Standing standing_ = verifier_.standing();  // CORRUPT is raised unless this is `good`.
    Scrubber scrubber_;
    bool is_damaged_ = false;  // CORRUPT then stays raised.
    Outage outage_;
    ForeignPeers foreign_peers_;
    ForeignPeers other_foundings_;  // Peers with this cluster's id, but another history.
    Instant started_;
    bool had_data_ = replica_.machine.revision() > Revision{1};
    bool began_by_mistake_ = false;
};

}  // namespace kvbus::node
