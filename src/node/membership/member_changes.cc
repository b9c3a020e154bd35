#include "node/membership/member_changes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "machine/permissions.h"
#include "node/health/succession.h"
#include "node/membership/member_plan.h"
#include "raft/membership.h"

namespace kvbus::node {
namespace {

constexpr std::size_t pending_max = 64;
constexpr Duration try_again_after = std::chrono::milliseconds{100};
constexpr Duration ask_leader_again_after = std::chrono::seconds{1};  // The frame may be lost.

StandingOf standing_by(const raft::Status& status, const Followers& followers, const Members& members,
                       NodeId self) {
    return [&status, &followers, &members, self](NodeId node) -> Standing {
        if (node == self) return {true, true, !status.durable};
        const auto follower = std::ranges::find(status.followers, node, &raft::FollowerStatus::id);
        if (follower == status.followers.end()) return {};
        if (members.is_witness(node))
            return {follower->heard_lately, follower->heard_lately && follower->has_latest_record,
                    !follower->has_latest_record};
        bool keeps_up = followers.may_get_vote(*follower);
        if (mutated(Mutant::vote_without_the_data)) keeps_up = true;
        return {follower->heard_lately, follower->heard_lately && keeps_up, !follower->match};
    };
}

}  // namespace

void MemberChanges::serve(const Requester& requester, Instant deadline, const MemberChange& change,
                          const wire::MemberRules& rules) {
    if (pending_.size() >= pending_max)
        return answers_.error(requester, Code::overloaded,
                              "too many changes of members wait; try again later");
    Pending& pending = pending_.emplace_back(Pending{requester, deadline, change, rules, next_id_++});
    // The member that was asked decides, since it waits for the chosen member to lead.
    if (change.kind == MemberChangeKind::lead && !requester.forwarded_by &&
        membership_.members().is_witness(change.member))
        pending.change.member = successor_in_place_of(change.member);
}

// Tools that drain the leader's machine name any other voter. Without a better one, the witness is refused.
NodeId MemberChanges::successor_in_place_of(NodeId witness) const {
    const raft::Membership& members = replica_.core.membership();
    if (replica_.leads()) return best_successor(replica_.core.status(), members).value_or(witness);
    return raft::may_lead(members, config_.self) ? config_.self : witness;
}

// The sender repeats the change until it has a reply, so a full queue may drop it.
void MemberChanges::on_forwarded_change(Instant now, NodeId from, const wire::ForwardedChange& forwarded) {
    const auto is_known = [&](const Pending& pending) {
        return pending.requester.forwarded_by == from && pending.requester.id == forwarded.id;
    };
    if (pending_.size() >= pending_max || std::ranges::any_of(pending_, is_known)) return;
    serve({.forwarded_by = from,
           .id = forwarded.id,
           .type = wire::RequestType::member_change,
           .by = forwarded.by},
          config_.deadline(now, std::chrono::milliseconds{forwarded.timeout_ms}), forwarded.change,
          forwarded.rules);
}

void MemberChanges::on_change_reply(Instant now, const wire::ChangeReply& reply) {
    const auto pending = std::ranges::find(pending_, reply.id, &Pending::id);
    if (pending == pending_.end()) return;
    if (reply.code == Code::ok) {
        pending->stage = Stage::in_log;
        pending->index = reply.index;
        return;
    }
    pending->refusal = {reply.code, reply.message};
    pending->stage = Stage::here;
    pending->next_try = reply.code == Code::unavailable ? now + try_again_after : never;
}

void MemberChanges::leader_changed() {
    for (Pending& pending : pending_) {
        pending.stage = Stage::here;
        pending.next_try = {};
    }
}

// A transfer that has succeeded is not repeated, or two requests would depose each other's leaders in turn.
bool MemberChanges::is_superseded(const Pending& pending) const {
    return pending.has_led && replica_.role.leader != pending.change.member;
}

void MemberChanges::submit(Instant now) {
    if (replica_.leads()) {
        promote_learners(now);
        record_moves(now);
    }
    for (Pending& pending : pending_) {
        if (now < pending.next_try || is_superseded(pending)) continue;
        if (pending.stage == Stage::at_leader) pending.stage = Stage::here;
        if (pending.stage == Stage::here) try_change(now, pending);
    }
}

// The member that was asked checks this, since a leader of an older release cannot read the change.
Result<void> MemberChanges::check_level(Instant now, const MemberChange& change) const {
    if (change.kind != MemberChangeKind::add_witness || replica_.machine.level() >= machine::level_witness)
        return {};
    const std::string names = membership_.members().names_below(now, machine::level_witness);
    return Error{Code::unavailable,
                 "a witness needs cluster level " + std::to_string(machine::level_witness.value) +
                     (names.empty() ? ", which is being raised; try again in a moment"
                                    : ", and waits for " + names +
                                          ": run kvbus 0.28 or later there, without hold-level")};
}

void MemberChanges::try_change(Instant now, Pending& pending) {
    if (const Result<void> possible = check_level(now, pending.change); !possible) {
        pending.refusal = possible.error();
        pending.next_try = never;
        return;
    }
    if (replica_.leads()) {
        Result<void> tried =
            machine::check_root(replica_.machine.auth(), pending.requester.by, "change the members");
        if (tried)
            tried = pending.change.kind == MemberChangeKind::lead ? hand_over(now, pending)
                                                                  : reconfigure(now, pending);
        if (tried.ok()) return;
        pending.refusal = tried.error();
        pending.next_try = may_pass(now, pending) ? now + try_again_after : never;
        return;
    }
    pending.next_try = now + (replica_.role.leader ? ask_leader_again_after : try_again_after);
    if (!replica_.role.leader || pending.requester.forwarded_by) return;
    const auto left = std::max<std::int64_t>(1, to_milliseconds(pending.deadline - now));
    pending.stage = Stage::at_leader;
    pending.refusal = {Code::timeout,
                       "the change of members is not complete yet, and goes on if the leader took it up; "
                       "'kvctl member list' shows how far it is"};
    peers_.send(replica_.role.leader,
                wire::ForwardedChange{pending.id, static_cast<std::uint32_t>(left), pending.change,
                                      pending.requester.by, pending.rules});
}

// Whether the reason for the refusal may go away by itself. A voter that has just started greets the others
// and serves its clients before the leader has connected to it, so a change that follows the start must wait
// for its reply.
bool MemberChanges::may_pass(Instant now, Pending& pending) const {
    if (pending.refusal.code != Code::quorum_at_risk) return pending.refusal.code == Code::unavailable;
    // The other half of the time is for the refusal to reach a member that has forwarded the change.
    const Duration wait = std::min(config_.raft.election_timeout_max, (pending.deadline - now) / 2);
    if (pending.quorum_awaited_until == never) pending.quorum_awaited_until = now + wait;
    return now + try_again_after <= pending.quorum_awaited_until;
}

Result<void> MemberChanges::hand_over(Instant now, Pending& pending) {
    if (pending.change.member == config_.self) return {};
    pending.next_try = now + ask_leader_again_after;
    pending.refusal = {Code::timeout,
                       "that member was told to lead, and has not taken over yet; 'kvctl endpoint status "
                       "--cluster' shows who leads"};
    return replica_.core.hand_over(now, pending.change.member);
}

Result<void> MemberChanges::reconfigure(Instant now, Pending& pending) {
    if (auto possible = replica_.core.may_reconfigure(); !possible.ok()) return possible;
    const MemberChange& change = pending.change;
    const bool is_older = change.reads_level != 0 && change.reads_level < replica_.machine.level().value;
    if (wire::adds_member(change) && is_older) {
        return Error{Code::unsupported,
                     "the cluster is at level " + std::to_string(replica_.machine.level().value) +
                         ", and the release of " + change.name + " reads up to level " +
                         std::to_string(change.reads_level) + "; install a newer kvbus there"};
    }
    const raft::Status status = replica_.core.status();
    auto wanted = plan(replica_.core.membership(), pending.change,
                       standing_by(status, followers_, membership_.members(), config_.self), pending.rules);
    if (!wanted.ok() && wanted.error().code == Code::not_caught_up)
        followers_.note_promotion_wanted(now, change.successor ? change.successor : change.member);
    if (!wanted.ok()) return wanted.error();
    pending.index = status.commit;
    if (*wanted) {
        const auto entry = replica_.core.reconfigure(now, std::move(**wanted));
        if (!entry.ok()) return entry.error();
        pending.index = entry->index;
    }
    pending.stage = Stage::in_log;
    pending.refusal = {Code::timeout,
                       "the change of members is under way, and not complete yet: too few of the old or of "
                       "the new voters answer; 'kvctl member list' shows how far it is"};
    return {};
}

void MemberChanges::promote_learners(Instant now) {
    if (!membership_.members().has_automatic_learner() || !replica_.core.may_reconfigure().ok()) return;
    const raft::Status status = replica_.core.status();
    auto wanted = with_ready_learners(replica_.core.membership(),
                                      standing_by(status, followers_, membership_.members(), config_.self));
    if (!wanted) return;
    sometimes(Sometimes::learner_promoted_by_itself);
    (void)replica_.core.reconfigure(now, std::move(*wanted));
}

// A member that starts at a new address greets the members that it knows. The others learn it from the log.
void MemberChanges::record_moves(Instant now) {
    const std::vector<Member> moved = membership_.members().moved(replica_.machine.level());
    if (moved.empty() || !replica_.core.may_reconfigure().ok()) return;
    auto wanted = with_new_addresses(replica_.core.membership(), moved);
    if (!wanted) return;  // An address is taken until its previous owner announces a new one.
    for (const Member& member : moved)
        log_info("member " + config_.name + ": " + member.name + " is at " + member.peer_url + " now");
    (void)replica_.core.reconfigure(now, std::move(*wanted));
}

void MemberChanges::answer(Instant now) {
    for (Pending& pending : pending_)
        if (pending.change.kind == MemberChangeKind::lead && replica_.role.leader == pending.change.member)
            pending.has_led = true;
    std::erase_if(pending_, [&](const Pending& pending) {
        const auto result = result_of(now, pending);
        if (!result) return false;
        if (pending.has_led && pending.change.member == config_.self && replica_.leads())
            preferred_leader_.keep_this_term();
        const Requester& requester = pending.requester;
        if (config_.has_users() && !requester.forwarded_by)
            audit_.answered(requester, pending.change, result->code);
        if (requester.forwarded_by) {
            peers_.send(requester.forwarded_by, wire::ChangeReply{requester.id, result->code, result->message,
                                                                  replica_.applied.index});
        } else if (result->code == Code::ok) {
            membership_.serve(requester);
        } else {
            answers_.error(requester, *result);
        }
        return true;
    });
}

// Returns nothing while the change is in progress.
std::optional<Error> MemberChanges::result_of(Instant now, const Pending& pending) const {
    const bool leads_now = pending.has_led && replica_.role.leader == pending.change.member;
    if (is_superseded(pending)) return Error{Code::ok, {}};
    // The new leader must get the request too, so that it keeps its leadership (preferred_leader.h).
    if (leads_now && !replica_.leads() && pending.requester.forwarded_by && now < pending.deadline)
        return Error{Code::unavailable, "the member leads now, and has not confirmed that yet"};
    const bool is_done = pending.stage == Stage::in_log && replica_.applied.index >= pending.index &&
                         replica_.core.applied_membership().outgoing.empty();
    // A removed node gets no further entry, and so may never apply its own removal.
    const bool has_removed_itself = pending.change.kind == MemberChangeKind::remove &&
                                    pending.change.member == config_.self && membership_.is_removed();
    if (is_done || has_removed_itself) return Error{Code::ok, {}};
    // A transfer has succeeded once its target leads. Other nodes wait for its confirmation until the
    // deadline.
    if (leads_now && (replica_.leads() || now >= pending.deadline)) return Error{Code::ok, {}};
    const bool is_final = pending.next_try == never && pending.stage == Stage::here;
    if (is_final || now >= pending.deadline) return pending.refusal;
    return std::nullopt;
}

Instant MemberChanges::deadline() const {
    Instant earliest = never;
    for (const Pending& pending : pending_) {
        earliest = std::min(earliest, pending.deadline);
        if (pending.stage != Stage::in_log) earliest = std::min(earliest, pending.next_try);
    }
    return earliest;
}

}  // namespace kvbus::node
