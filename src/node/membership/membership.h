// Keeps this node in touch with the members of its cluster: greets them, connects to them, dismisses removed
// ones, and notices its own removal. Changing the members is member_changes.h. Owned by the loop thread.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/log.h"
#include "node/answers.h"
#include "node/auth/gate.h"
#include "node/auth/logins.h"
#include "node/health/alarms.h"
#include "node/membership/members.h"
#include "node/membership/subscribers.h"
#include "node/membership/twins.h"
#include "node/peers.h"
#include "node/replica.h"

namespace kvbus::node {

class Membership {
  public:
    Membership(const Config& config, const Replica& replica, const Gate& gate, Logins& logins,
               const Alarms& alarms, Peers& peers, Transport& transport, Answers& answers);

    void serve(const Asker& asker) const;  // answers with the list of members
    void subscribe(const Route& route) { subscribers_.add(route); }

    // True: the sender was removed, and its frame gets no other answer than the dismissal that was just sent.
    [[nodiscard]] bool dismiss(Instant now, NodeId from, const wire::PeerBody& body);
    void on_greeting(Instant now, NodeId from, const wire::Greeting& greeting);
    void on_dismissal();
    void on_peer_lost(NodeId peer) { members_.lost(peer); }
    void on_new_members(Instant now);  // in the log; perhaps not committed
    void on_members_applied();         // by the last entry or snapshot
    void set_state_bytes_max(std::uint64_t bytes) { members_.set_own_state_bytes_max(bytes); }
    void on_cluster_keys_changed() { announce(); }  // clients learn them with the members
    void check_own_removal();
    void turn(Instant now);

    [[nodiscard]] const Members& members() const { return members_; }
    [[nodiscard]] Index as_of() const { return as_of_; }  // grows with each applied change of members
    [[nodiscard]] bool runs_twice(Instant now, NodeId node) const { return twins_.runs_twice(now, node); }
    [[nodiscard]] bool is_removed() const { return is_removed_; }

  private:
    void announce();
    void connect();
    void greet(Instant now, NodeId to, const wire::Greeting* in_reply_to = nullptr);
    void note_health(Instant now, NodeId from, const wire::Greeting& greeting);
    void warn_of(Instant now, NodeId from, const wire::Greeting& greeting);

    const Config& config_;
    const Replica& replica_;
    const Gate& gate_;
    Logins& logins_;
    const Alarms& alarms_;
    Peers& peers_;
    Transport& transport_;
    Answers& answers_;

    Members members_;
    std::set<NodeId> unanswered_;               // members that have not replied to the last greeting
    std::map<NodeId, std::string> plain_urls_;  // of the other members
    Index as_of_;
    Subscribers subscribers_;
    Twins twins_;
    LogGate older_release_gate_{std::chrono::minutes{1}};
    bool is_removed_ = false;
};

}  // namespace kvbus::node
