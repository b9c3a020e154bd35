// Greets and connects to the other members, dismisses removed ones, and detects this member's own removal.
// See member_changes.h for changing the membership. Owned by the loop thread.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/log.h"
#include "node/answers.h"
#include "node/auth/gate.h"
#include "node/auth/logins.h"
#include "node/health/alarms.h"
#include "node/membership/clone_detector.h"
#include "node/membership/members.h"
#include "node/membership/subscribers.h"
#include "node/peers.h"
#include "node/replica.h"

namespace kvbus::node {

class Membership {
  public:
    Membership(const Config& config, const Replica& replica, const Gate& gate, Logins& logins,
               const Alarms& alarms, Peers& peers, const Ports& ports, Answers& answers);

    void serve(const Requester& requester) const;  // Replies with the member list.
    void subscribe(const Route& route) { subscribers_.add(route); }

    // If the sender was removed, notifies it and returns true. The caller then drops the frame.
    [[nodiscard]] bool dismiss(Instant now, NodeId from, const wire::PeerBody& body);
    void on_greeting(Instant now, NodeId from, const wire::Greeting& greeting);
    void on_dismissal();
    void on_peer_lost(NodeId peer) { members_.lost(peer); }
    void on_new_members(Instant now);  // The membership may be uncommitted.
    void on_members_applied();
    void set_state_bytes_max(std::uint64_t bytes) { members_.set_own_state_bytes_max(bytes); }
    void on_cluster_keys_changed() { announce(); }  // The member list carries the keys.
    void check_own_removal();
    void turn(Instant now);
    void on_new_settings() { members_.hold_level(config_.held_level); }

    [[nodiscard]] const Members& members() const { return members_; }
    [[nodiscard]] Index as_of() const { return as_of_; }  // Grows with each applied change of members.
    [[nodiscard]] bool runs_twice(Instant now, NodeId node) const { return clones_.runs_twice(now, node); }
    [[nodiscard]] bool is_removed() const { return is_removed_; }

  private:
    void announce();
    void connect();
    void greet(Instant now, NodeId to, const wire::Greeting* in_reply_to = nullptr);
    [[nodiscard]] std::vector<NodeId> unreached_members(Instant now) const;
    void note_health(Instant now, NodeId from, const wire::Greeting& greeting);
    void warn_of(Instant now, NodeId from, const wire::Greeting& greeting);

    const Config& config_;
    const Replica& replica_;
    const Gate& gate_;
    Logins& logins_;
    const Alarms& alarms_;
    Peers& peers_;
    Transport& transport_;
    const Disk& disk_;
    Answers& answers_;

    Members members_;
    std::set<NodeId> unanswered_;         // Members that have not replied to the last greeting.
    std::map<NodeId, Instant> answered_;  // The last reply of each member arrived then.
    std::map<NodeId, std::string> plain_urls_;
    Index as_of_;
    Subscribers subscribers_;
    CloneDetector clones_;
    LogGate older_release_gate_{std::chrono::minutes{1}};
    bool is_removed_ = false;
};

}  // namespace kvbus::node
