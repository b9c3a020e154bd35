// The nodes that this node knows: the members by the membership in effect, with the contents of their
// greetings, and guests. A guest is no member but speaks to this node: the log here does not name it yet, or
// it was removed. Owned by the loop thread.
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

    // Another membership is in effect. A member that it leaves out stays a guest for a while.
    void changed(Instant now, const raft::Membership& membership);

    void greeted(Instant now, NodeId from, const wire::Greeting& greeting);
    // The operator says that these members are at these peer URLs. That holds until they greet, or the log
    // names a new address.
    // Returns the names that are no member's.
    std::vector<std::string> expect_at(const std::vector<Member>& moved);
    // The round trip to the farthest member, by the greetings. One late reply does not raise it.
    void measured(NodeId node, Duration round_trip);
    [[nodiscard]] Duration round_trip() const;

    void lost(NodeId node) { readers_.erase(node); }  // it may come back as another release

    // The highest level that all members say they read; none while somebody has not said so lately.
    [[nodiscard]] machine::Level read_by_all(Instant now) const;

    // Those that have not said lately that they read this level: "n1, n3".
    [[nodiscard]] std::string names_below(Instant now, machine::Level level) const;

    // Whether a node may be sent the log of a cluster at this level: an older one would end at it. A learner
    // has to say first what it reads; a voter has done so, since the level was raised.
    [[nodiscard]] bool may_read(NodeId node, machine::Level level) const;

    // Of wire::Greeting::state_bytes_max, so that the history fits the smallest member.
    void set_own_state_bytes_max(std::uint64_t bytes) { own_state_bytes_max_ = bytes; }
    [[nodiscard]] std::uint64_t own_state_bytes_max() const { return own_state_bytes_max_; }
    [[nodiscard]] std::uint64_t lowest_state_bytes_max() const;
    // The other connected member with the lowest memory-limit, and that limit; 0: none has a limit.
    [[nodiscard]] std::pair<NodeId, std::uint64_t> lowest_memory_limit() const;

    // The members that by their own word, which counts, are reached elsewhere than the log says.
    [[nodiscard]] std::vector<Member> moved(machine::Level level) const;

    // Once after each start, a member of kvbus-etcd may refine its address by its settings (wire::refines).
    void advertise(NodeId node, const std::string& peer_address);
    [[nodiscard]] std::string own_advertisement() const;  // empty: the log has had it

    // The nodes to greet now: at each interval those that have not greeted yet, at each second one all, since
    // somebody may have forgotten where this node is, or never known.
    [[nodiscard]] std::vector<NodeId> due(Instant now);
    [[nodiscard]] Instant deadline() const { return next_; }

    [[nodiscard]] const std::vector<Member>& list() const { return members_; }  // this node included
    [[nodiscard]] const Member* find(NodeId node) const;                        // a member; none for others

    [[nodiscard]] std::string name_of(NodeId node) const;  // empty for others

    // Those that must be reachable from now on, when they are others than at the last call.
    [[nodiscard]] std::optional<std::vector<Member>> take_links();
    [[nodiscard]] bool can_reach(NodeId node) const;

  private:
    struct Guest {
        Member node;
        Instant until;
        [[nodiscard]] NodeId id() const { return node.id; }
    };
    [[nodiscard]] machine::Level read_by(Instant now, const Member& member) const;  // by its own word
    void welcome(Instant now, Member node);
    void forget_recorded_addresses();

    struct Reader {
        machine::Level reads;
        Instant greeted;
        std::uint64_t state_bytes_max = 0;
        std::uint64_t memory_limit_bytes = 0;
    };

    Member self_;
    std::map<NodeId, std::pair<Duration, Duration>> round_trips_;  // the last two of each member
    machine::Level self_reads_;
    std::uint64_t own_state_bytes_max_ = 0;
    std::map<NodeId, Reader> readers_;  // the other members that have greeted
    Duration greeting_interval_;
    std::vector<Member> members_;
    std::vector<Member> recorded_;  // the same ones, as the log describes them
    std::vector<Guest> guests_;
    std::map<NodeId, std::string> advertised_;
    bool links_changed_ = true;
    Instant next_{};
    Instant all_again_{};
};

}  // namespace kvbus::node
