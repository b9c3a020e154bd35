// Node 1 as a leader, with followers that answer its heartbeats when the test says so.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "raft/membership.h"
#include "support.h"

namespace kvbus::raft::test {

// After lead(), the term is 2 and the log ends at index 2.
class Leading : public ::testing::Test {
  protected:
    explicit Leading(std::uint64_t nodes = 3, NodeId witness = {})
        : node({.nodes = nodes, .log = {1}, .config = config(), .witness = witness}), witness_(witness) {}

    // All members have the whole log afterwards, and the witness has a record.
    void lead() {
        node.become_leader();
        for (const FollowerStatus& follower : node.status().followers) {
            if (follower.id == witness_) continue;
            node.acknowledge(follower.id, 2);
        }
        if (witness_) node.receive(witness_, 2, WitnessReply{1});
    }
    // Appends an entry, which this node and `members` store.
    void write(const std::vector<NodeId>& members, std::size_t bytes = 1) {
        ASSERT_TRUE(node.propose(std::string(bytes, 'v')).ok());
        node.persist();
        for (const NodeId member : members)
            node.acknowledge(member, node.status().last.value);
    }
    // The followers report that their logs end at `last`; by default, at what they have acknowledged.
    void pass_heartbeats(int count, const std::vector<NodeId>& answering, std::optional<Index> last = {}) {
        for (; count > 0; --count) {
            node.pass(heartbeat);
            ASSERT_EQ(node.kind(), RoleKind::leader);
            round = node.sent<Heartbeat>().back().body.round;
            for (const NodeId peer : answering) {
                const Index reported = last && peer != witness_ ? *last : status_of(peer).match;
                node.receive(peer, node.term(), HeartbeatReply{round, reported});
            }
        }
    }
    [[nodiscard]] Health health(NodeId peer) const { return status_of(peer).health; }

    Subject node;
    std::uint64_t round = 0;  // of the last heartbeat

  private:
    // The leader notices its own pauses, and keeps no committed entry in memory.
    static Config config() { return {.log_window_bytes = 0, .stall_min = 3 * heartbeat}; }

    [[nodiscard]] FollowerStatus status_of(NodeId peer) const {
        const std::vector<FollowerStatus> followers = node.status().followers;
        return *std::ranges::find(followers, peer, &FollowerStatus::id);
    }

    NodeId witness_;
};

}  // namespace kvbus::raft::test
