// The peers that this node knows: the current members with the contents of their greetings, and guests. A
// guest is a peer that the local log does not list yet, or that was removed. Owned by the loop thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <kvbus/types.h>

#include "base/time.h"
#include "raft/types.h"
#include "wire/members.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class Members {
  public:
    // A restarted node whose log names no members can reply only after a greeting, and its vote may be
    // needed. So greetings are as frequent as elections. Without a peer_url in `self`, the log's counts.
    Members(const Member& self, machine::Level self_reads, const raft::Membership& membership,
            Duration election_timeout_min);

    // A member that the new membership omits stays a guest for a while.
    void changed(Instant now, const raft::Membership& membership);

    // Whether a learner is to be promoted as soon as it has caught up.
    [[nodiscard]] bool has_automatic_learner() const { return !automatic_learners_.empty(); }
    [[nodiscard]] bool is_automatic_learner(NodeId node) const;

    void greeted(Instant now, NodeId from, const wire::Greeting& greeting);
    // Applies --new-addresses, until a greeting or the log has a newer address. Returns the unknown names.
    std::vector<std::string> expect_at(const std::vector<Member>& moved);
    // round_trip() is the time to the farthest member with data, as greetings measure it. One late reply is
    // ignored.
    void measured(NodeId node, Duration round_trip);
    [[nodiscard]] Duration round_trip() const;
    [[nodiscard]] Duration round_trip_of_election() const;  // Includes the witnesses.

    [[nodiscard]] bool is_witness(NodeId node) const;
    // A learner's greeting must show that, since the local log may not know yet that it is a witness.
    [[nodiscard]] bool is_known_to_hold_data(NodeId node) const;
    [[nodiscard]] const std::vector<NodeId>& voters_with_data() const { return voters_with_data_; }
    [[nodiscard]] const std::vector<NodeId>& learners_with_data() const { return learners_with_data_; }

    // What a member's last greeting says about it as a leader.
    struct Candidacy {
        std::uint64_t priority = 0;
        std::uint64_t process = 0;
        bool has_alarm = false;
        std::vector<NodeId> unreached{};
    };
    [[nodiscard]] Candidacy candidacy_of(NodeId node) const;

    void lost(NodeId node) { capabilities_.erase(node); }  // The peer may return with another release.

    // A member may hold the level, so that the cluster can go back to an older release. Zero holds nothing.
    void hold_level(machine::Level level) { own_held_level_ = level; }
    [[nodiscard]] machine::Level held_level() const;  // The lowest that any member has announced.
    [[nodiscard]] machine::Level own_level() const { return lower_of(self_reads_, own_held_level_); }

    // Returns the highest level that all members support and allow, or zero if one of them has not greeted
    // recently.
    [[nodiscard]] machine::Level common_level(Instant now) const;

    // Lists the members that have not recently announced this level, as in "n1, n3".
    [[nodiscard]] std::string names_below(Instant now, machine::Level level) const;

    // Whether a peer may get the log of a cluster at this level, at which an older release would exit. A
    // learner must announce its level first. A voter did so before the level was raised.
    [[nodiscard]] bool may_read(NodeId node, machine::Level level) const;

    // Members exchange wire::Greeting::state_bytes_max, so that the history fits the smallest of them.
    void set_own_state_bytes_max(std::uint64_t bytes) { own_state_bytes_max_ = bytes; }
    [[nodiscard]] std::uint64_t own_state_bytes_max() const { return own_state_bytes_max_; }
    [[nodiscard]] std::uint64_t lowest_state_bytes_max() const;
    // The other connected member with the lowest memory-limit, and that limit; 0: none has a limit.
    [[nodiscard]] std::pair<NodeId, std::uint64_t> lowest_memory_limit() const;

    // Returns the members that have announced another address than the log has.
    [[nodiscard]] std::vector<Member> moved(machine::Level level) const;

    // Once after each start, a member of kvbus-etcd may refine its address by its settings (wire::refines).
    void advertise(NodeId node, const std::string& peer_address);
    [[nodiscard]] std::string own_advertisement() const;  // Empty once the log has recorded it.

    // Returns the members to greet now: silent ones at each interval, and all at every second interval, in
    // case one does not know this member's address.
    [[nodiscard]] std::vector<NodeId> due(Instant now);
    [[nodiscard]] Instant deadline() const { return next_; }

    [[nodiscard]] const std::vector<Member>& list() const { return members_; }  // Includes this member.
    [[nodiscard]] const Member* find(NodeId node) const;                        // Returns null for a guest.

    [[nodiscard]] std::string name_of(NodeId node) const;

    // Returns the peers to connect to, if they have changed since the last call.
    [[nodiscard]] std::optional<std::vector<Member>> take_links();
    [[nodiscard]] bool can_reach(NodeId node) const;

  private:
    struct Guest {
        Member node;
        Instant until;
        [[nodiscard]] NodeId id() const { return node.id; }
    };
    [[nodiscard]] static machine::Level lower_of(machine::Level one, machine::Level other) {
        return !one || (other && other < one) ? other : one;
    }
    [[nodiscard]] machine::Level level_of_member(Instant now, const Member& member) const;
    void add_guest(Instant now, Member node);
    void forget_recorded_addresses();

    struct Capabilities {
        machine::Level reads;
        Instant greeted;
        std::uint64_t state_bytes_max = 0;
        std::uint64_t memory_limit_bytes = 0;
        machine::Level held_level;
        bool is_witness = false;
        Candidacy candidacy;
    };

    Member self_;
    std::map<NodeId, std::pair<Duration, Duration>> round_trips_;  // Keeps each member's last two samples.
    machine::Level self_reads_;
    machine::Level own_held_level_;
    std::uint64_t own_state_bytes_max_ = 0;
    std::map<NodeId, Capabilities> capabilities_;  // Has the other members that have greeted.
    Duration greeting_interval_;
    std::vector<Member> members_;
    std::vector<NodeId> witnesses_, voters_with_data_, learners_with_data_;
    std::vector<NodeId> automatic_learners_;
    std::vector<Member> recorded_;  // Parallels members_, with the addresses from the log.
    std::vector<Guest> guests_;
    std::map<NodeId, std::string> advertised_;
    bool links_changed_ = true;
    Instant next_{};
    Instant all_again_{};
};

}  // namespace kvbus::node
