// Verifies that all replicas have the same state. About once a second, the leader collects the members'
// hashes at an index that it has applied. The hash of a majority of the voters is correct. Without two such
// voters the leader's is, once the leader has found its own records intact. A member that differs gets that
// hash, and marks itself; so does the leader. Owned by the loop thread.
//
// Invariant: hashes are compared only at equal indexes, and describe the state right after that entry.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <kvbus/types.h>

#include "base/time.h"
#include "raft/types.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class Verifier {
  public:
    enum class Standing : std::uint8_t {
        good,      // No difference was found.
        differs,   // The state must not be used.
        unproven,  // The state differed, and has since been rebuilt from the disk or from a snapshot.
    };
    Verifier(NodeId self, Standing standing) : self_(self), standing_(standing) {}

    [[nodiscard]] Standing standing() const { return standing_; }
    [[nodiscard]] bool is_good() const { return standing_ == Standing::good; }

    void applied(Index index, std::uint64_t hash);
    // A snapshot has replaced the state.
    void installed(Index index, std::uint64_t hash);

    void checked(NodeId from, const wire::StateCheck& check);
    void reported(Instant now, NodeId from, const wire::StateReport& report);

    struct Leadership {
        std::span<const NodeId> voters{};  // Empty unless this node leads.
        std::span<const NodeId> learners{};
        // Until then the leader may be behind a restarted member, which has no earlier hash.
        bool has_applied_own_term = true;
        Instant verified_as_of = never;  // See Scrubber.
    };
    void turn(Instant now, const Leadership& leadership);
    // Since then a verdict has waited for the leader to check its records.
    [[nodiscard]] std::optional<Instant> tie_since() const {
        return round_ && !round_->agreed ? round_->split_since : std::nullopt;
    }
    void set_round_trip(Duration round_trip) { round_trip_ = round_trip; }
    [[nodiscard]] Instant deadline() const { return deadline_; }

    using Message = std::pair<NodeId, wire::PeerBody>;
    [[nodiscard]] std::vector<Message> take_messages() { return std::exchange(messages_, {}); }

    struct Difference {
        Index index;
        std::uint64_t own = 0;
        std::uint64_t agreed = 0;
    };
    [[nodiscard]] const std::optional<Difference>& difference() const { return difference_; }

  private:
    struct Known {
        Index index;
        std::uint64_t hash = 0;
    };
    struct Round {
        Known own;
        std::map<NodeId, wire::StateReport> reports{};
        std::optional<Instant> split_since{};   // Set once a member needs a verdict.
        std::optional<std::uint64_t> agreed{};  // Holds the verdict.
    };

    [[nodiscard]] std::optional<std::uint64_t> hash_at(Index index) const;
    void answer(NodeId from, const wire::StateCheck& check);
    void compare(Index index, std::uint64_t own, std::uint64_t agreed);

    [[nodiscard]] Duration interval() const;
    void ask(Instant now, const Leadership& leadership);
    void decide(Instant now, const Leadership& leadership);
    [[nodiscard]] bool is_settled(NodeId node) const;

    static constexpr std::size_t recent_max = 1024;

    NodeId self_;
    Standing standing_;
    std::optional<Difference> difference_;

    Index applied_;
    std::array<Known, recent_max> recent_{};  // A ring buffer, by log index.
    Known answered_;                          // A verdict on the last report may still arrive.
    std::optional<std::pair<NodeId, wire::StateCheck>> waiting_;  // A check whose index is not applied yet.

    std::optional<Round> round_;  // Only a leader has a round.
    Duration round_trip_{};
    Instant due_{};
    Instant deadline_ = never;
    std::vector<Message> messages_;
};

}  // namespace kvbus::node
