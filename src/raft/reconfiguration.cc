#include "raft/reconfiguration.h"

#include <utility>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/handover.h"
#include "raft/leadership.h"
#include "raft/read_index.h"

namespace kvbus::raft {
namespace {

// A witness stays one for as long as it is a member.
void keep_witnesses(Membership& next, const Membership& present) {
    std::vector<NodeId> witnesses = members_of(next);
    std::erase_if(witnesses,
                  [&](NodeId node) { return !is_witness(next, node) && !is_witness(present, node); });
    next.witnesses = std::move(witnesses);
}

EntryId append_membership(State& state, const Membership& membership) {
    const Entry entry{{state.term, state.log.last().index + 1}, EntryType::membership, encode(membership)};
    state.log.append(entry);
    members_appended(state, entry);
    return entry.id;
}

bool is_committed(const State& state) {
    return state.memberships.latest_index() <= state.commit;
}

void members_changed(State& state) {
    state.has_new_members = true;
    if (!state.leadership) return;
    track_members(state);
    confirm_reads(state);  // fewer voters may have answered already
}

}  // namespace

void members_appended(State& state, const Entry& entry) {
    if (entry.type != EntryType::membership) return;
    state.memberships.appended(entry);
    members_changed(state);
}

void members_truncated(State& state, Index from) {
    if (state.memberships.latest_index() < from) return;
    sometimes(Sometimes::membership_truncated);
    state.memberships.truncated_from(from);
    members_changed(state);
}

void members_installed(State& state, const SnapshotMeta& snapshot) {
    Membership membership = snapshot.membership;
    if (mutated(Mutant::configuration_missing_from_snapshot)) membership = state.memberships.applied();
    if (membership != state.membership()) sometimes(Sometimes::membership_installed);
    state.memberships.installed(snapshot.last.index, membership, state.log.last().index);
    members_changed(state);
}

Result<void> may_change(const State& state) {
    if (!state.leadership) {
        return Error{Code::unavailable,
                     "this member does not lead the cluster; send the change of members to the leader"};
    }
    // Until then an earlier leader's change may be under way that this log does not show as committed.
    const bool knows_commit = state.log.term_of(state.commit) == state.term;
    if (!knows_commit || !is_committed(state) || !state.membership().outgoing.empty()) {
        sometimes(Sometimes::membership_change_refused_during_another);
        return Error{Code::unavailable,
                     "another change of members is under way, or the leader is new; try again in a moment"};
    }
    if (state.leadership->handover) {
        return Error{Code::unavailable, "this member hands over its leadership; try again in a moment"};
    }
    return {};
}

Result<EntryId> begin_change(State& state, Membership target) {
    if (auto possible = may_change(state); !possible.ok()) return possible.error();
    const bool names_voters = !target.voters.empty() && target.outgoing.empty();
    if (target.voters != state.membership().voters) target.outgoing = state.membership().voters;
    keep_witnesses(target, state.membership());
    if (!names_voters || !is_possible(target))
        return Error{Code::invalid_argument, "this can be no membership of a cluster"};
    return append_membership(state, target);
}

void go_on_with_change(State& state) {
    if (!is_committed(state)) return;
    if (!state.membership().outgoing.empty()) {
        if (state.log.term_of(state.memberships.latest_index()) != state.term)
            sometimes(Sometimes::membership_change_finished_by_another_leader);
        Membership next = state.membership();
        next.outgoing.clear();
        keep_witnesses(next, state.membership());
        append_membership(state, next);
        return;
    }
    if (!is_voter(state.membership(), state.config.self)) leave_leadership(state);
}

}  // namespace kvbus::raft
