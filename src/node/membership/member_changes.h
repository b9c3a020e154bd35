// Changes of members: those that clients request, kept until they are answered, and those that a leader makes
// by itself. A change can be tried any number of times (kvbus/members.h), so none is lost when the leader
// changes. Owned by the loop thread.
#pragma once

#include <cstdint>
#include <vector>

#include "node/answers.h"
#include "node/auth/audit.h"
#include "node/membership/catch_up.h"
#include "node/membership/membership.h"

namespace kvbus::node {

class MemberChanges {
  public:
    MemberChanges(const Config& config, Replica& replica, const Membership& membership, Peers& peers,
                  Answers& answers, Audit& audit)
        : config_(config),
          replica_(replica),
          membership_(membership),
          peers_(peers),
          answers_(answers),
          audit_(audit) {}

    void serve(const Asker& asker, Instant deadline, const MemberChange& change);
    void on_forwarded_change(Instant now, NodeId from, const wire::ForwardedChange& forwarded);
    void on_change_reply(Instant now, const wire::ChangeReply& reply);
    void leader_changed();  // all changes are tried again

    void submit(Instant now);  // the changes that are due: to the core, or to the leader
    void answer(Instant now);  // the changes that are complete, refused, or out of time
    [[nodiscard]] Instant deadline() const;

  private:
    enum class Stage : std::uint8_t {
        here,       // to be tried, here or at the leader, from `next_try` on
        at_leader,  // which was asked, and is asked again at `next_try`
        in_log      // done once everything up to `index` is applied
    };
    struct Pending {
        Asker asker;
        Instant deadline;
        MemberChange change;
        std::uint64_t id = 0;  // under which it is forwarded
        Stage stage = Stage::here;
        Instant next_try{};
        Index index{};
        Error obstacle{Code::unavailable, "there is no leader to change the members"};  // so far
    };
    [[nodiscard]] std::optional<Error> result_of(Instant now, const Pending& pending) const;
    void try_change(Instant now, Pending& pending);
    [[nodiscard]] Result<void> hand_over(Instant now, Pending& pending);
    [[nodiscard]] Result<void> reconfigure(Instant now, Pending& pending);
    void promote_learners(Instant now);
    void record_moves(Instant now);

    const Config& config_;
    Replica& replica_;
    const Membership& membership_;
    Peers& peers_;
    Answers& answers_;
    Audit& audit_;

    std::vector<Pending> pending_;
    std::uint64_t next_id_ = config_.session.value >> 1;  // a reply to the previous process must not match
    CatchUp catch_up_{config_.raft.election_timeout_min, config_.vote_lag_bytes_max};
};

}  // namespace kvbus::node
