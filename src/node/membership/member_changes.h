// Runs the membership changes that clients request, and those that a leader makes itself. Changes are
// idempotent (kvbus/members.h), so they are retried when the leader changes. Owned by the loop thread.
#pragma once

#include <cstdint>
#include <vector>

#include "node/answers.h"
#include "node/auth/audit.h"
#include "node/membership/membership.h"
#include "node/preferred_leader.h"
#include "node/replication/followers.h"

namespace kvbus::node {

class MemberChanges {
  public:
    MemberChanges(const Config& config, Replica& replica, const Membership& membership,
                  PreferredLeader& preferred_leader, Followers& followers, Peers& peers, Answers& answers,
                  Audit& audit)
        : config_(config),
          replica_(replica),
          membership_(membership),
          preferred_leader_(preferred_leader),
          followers_(followers),
          peers_(peers),
          answers_(answers),
          audit_(audit) {}

    void serve(const Requester& requester, Instant deadline, const MemberChange& change,
               const wire::MemberRules& rules);
    void on_forwarded_change(Instant now, NodeId from, const wire::ForwardedChange& forwarded);
    void on_change_reply(Instant now, const wire::ChangeReply& reply);
    void leader_changed();  // Retries all changes.

    void submit(Instant now);  // Proposes or forwards the changes that are due.
    void answer(Instant now);  // Answers the changes that are complete, refused or timed out.
    [[nodiscard]] Instant deadline() const;

  private:
    enum class Stage : std::uint8_t {
        here,       // The change is proposed or forwarded at `next_try`.
        at_leader,  // The change was forwarded, and is repeated at `next_try`.
        in_log      // The change is complete once `index` is applied.
    };
    struct Pending {
        Requester requester;
        Instant deadline;
        MemberChange change;
        wire::MemberRules rules;
        std::uint64_t id = 0;  // Identifies the change when it is forwarded.
        Stage stage = Stage::here;
        Instant next_try{};
        Index index{};
        Instant quorum_awaited_until = never;  // Set when the change first finds too few voters.
        bool has_led = false;  // The target of a leadership transfer has led since the request.
        Error refusal{Code::unavailable, "there is no leader to change the members"};
    };
    [[nodiscard]] std::optional<Error> result_of(Instant now, const Pending& pending) const;
    [[nodiscard]] bool is_superseded(const Pending& pending) const;
    [[nodiscard]] Result<void> check_level(Instant now, const MemberChange& change) const;
    [[nodiscard]] NodeId successor_in_place_of(NodeId witness) const;
    void try_change(Instant now, Pending& pending);
    [[nodiscard]] bool may_pass(Instant now, Pending& pending) const;
    [[nodiscard]] Result<void> hand_over(Instant now, Pending& pending);
    [[nodiscard]] Result<void> reconfigure(Instant now, Pending& pending);
    void promote_learners(Instant now);
    void record_moves(Instant now);

    const Config& config_;
    Replica& replica_;
    const Membership& membership_;
    PreferredLeader& preferred_leader_;
    Followers& followers_;
    Peers& peers_;
    Answers& answers_;
    Audit& audit_;

    std::vector<Pending> pending_;
    std::uint64_t next_id_ = config_.session.value >> 1;  // A reply to the previous process must not match.
};

}  // namespace kvbus::node
