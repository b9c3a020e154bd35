#include "node/health/clean_stop.h"

#include <algorithm>
#include <chrono>

#include "base/log.h"
#include "node/health/succession.h"
#include "raft/quorum.h"
#include "wire/founding.h"

namespace kvbus::node {
namespace {

// With the export of kvbus-etcd, a stop then fits into the 30 s that a kubelet allows.
constexpr Duration catch_up_wait_max = std::chrono::seconds{10};

// A new leader counts every follower as heard at first, also one that has stopped before the election.
// Health is no substitute: a member that has just loaded a snapshot counts as failed until its log advances.
bool is_answering(const raft::FollowerStatus& follower) {
    return (follower.match > Index{} && !follower.is_silent) || follower.needs_snapshot;
}

bool may_answer(const raft::FollowerStatus& follower) {
    return is_answering(follower) || follower.health != raft::Health::failed;
}

// Beside a witness, a transfer to members that lose their quorum a moment later only does harm: the new
// leader's first entries would keep the members that have stopped before from starting without it.
bool leaves_quorum(const raft::Status& status, const raft::Membership& membership,
                   bool (&counts)(const raft::FollowerStatus&)) {
    return membership.witnesses.empty() || raft::reached_by_quorum(membership, [&](NodeId voter) {
               const auto follower = std::ranges::find(status.followers, voter, &raft::FollowerStatus::id);
               return follower != status.followers.end() && follower->heard_lately &&
                      (raft::is_witness(membership, voter) || counts(*follower));
           });
}

}  // namespace

void CleanStop::begin(Instant now) {
    replica_.core.begin_to_stop();
    const bool settles = leads() || (campaigns() && !replica_.core.membership().witnesses.empty());
    phase_ = phase_ == Phase::running && settles ? Phase::campaigning : Phase::complete;
    began_ = now;
    phase_ends_ = leads() ? at_once : end_of(phase_, now);
}

void CleanStop::turn(Instant now) {
    if (phase_ == Phase::running) return;
    if (leads()) last_led_ = replica_.core.last();
    for (Phase next = next_phase(now); next != phase_; next = next_phase(now)) {
        phase_ = next;
        phase_ends_ = end_of(phase_, now);
        if (phase_ == Phase::releasing) replica_.core.release_witnesses();
    }
}

CleanStop::Phase CleanStop::next_phase(Instant now) {
    const bool has_ended = now >= phase_ends_;
    switch (phase_) {
        case Phase::campaigning:
            if (leads()) return Phase::choosing;
            return campaigns() && !has_ended ? phase_ : Phase::complete;
        case Phase::choosing:
            return leads() ? choose_successor(now) : Phase::complete;
        case Phase::transferring:
            return watch_transfer(now);
        case Phase::following:
            if (has_first_entries_of_leader()) return Phase::lingering;
            return has_ended || !replica_.core.role().leader ? Phase::complete : phase_;
        case Phase::lingering:
            return has_ended ? Phase::complete : phase_;
        case Phase::releasing:
            return has_ended || replica_.core.holders().empty() ? Phase::complete : phase_;
        case Phase::running:
        case Phase::complete:
            break;
    }
    return phase_;
}

CleanStop::Phase CleanStop::choose_successor(Instant now) {
    const raft::Status status = replica_.core.status();
    const raft::Membership& membership = replica_.core.membership();
    if (now >= began_ + catch_up_wait_max || !leaves_quorum(status, membership, may_answer))
        return Phase::releasing;
    if (!leaves_quorum(status, membership, is_answering)) return Phase::choosing;
    if (const auto best = best_successor(status, membership); best && replica_.core.hand_over(now, *best)) {
        successor_ = *best;
        log_info("member " + config_.name + " is to stop, and hands over its leadership to " +
                 members_.name_of(successor_));
        return Phase::transferring;
    }
    // A new leader learns of the followers' disk space with its first heartbeat.
    const bool awaits_reports = now < began_ + config_.raft.election_timeout_min;
    const bool may_catch_up =
        std::ranges::any_of(status.followers, [&](const raft::FollowerStatus& follower) {
            const bool may_have_room = follower.room == raft::Room::enough ||
                                       (follower.room == raft::Room::unknown && awaits_reports);
            // While a follower loads a snapshot, its log stands still.
            const bool advances =
                follower.health != raft::Health::failed || (follower.needs_snapshot && follower.heard_lately);
            return advances && may_have_room && raft::may_lead(membership, follower.id);
        });
    return may_catch_up ? Phase::choosing : Phase::releasing;
}

CleanStop::Phase CleanStop::watch_transfer(Instant now) const {
    const bool has_ended = now >= phase_ends_;
    if (!leads()) {
        if (!replica_.core.role().leader)
            return has_ended ? Phase::complete : phase_;  // The successor may need this member's vote.
        return replica_.core.membership().witnesses.empty() ? Phase::complete : Phase::following;
    }
    const raft::Status status = replica_.core.status();
    const auto successor = std::ranges::find(status.followers, successor_, &raft::FollowerStatus::id);
    if (successor == status.followers.end() || !successor->heard_lately) return Phase::choosing;
    if (!has_ended) return phase_;
    // A successor that has the whole log and does not campaign, or has failed, will not do better next time.
    const bool needs_more_time = successor->match < status.last && successor->health != raft::Health::failed;
    return needs_more_time ? Phase::choosing : Phase::releasing;
}

bool CleanStop::has_first_entries_of_leader() const {
    if (replica_.applied.term != replica_.core.role().term) return false;
    return config_.founding_id == 0 ||
           wire::newest_epoch_of(replica_.core.applied_membership()).index > last_led_;
}

bool CleanStop::hears_witness() const {
    return std::ranges::any_of(replica_.core.status().followers, [&](const raft::FollowerStatus& follower) {
        return follower.heard_lately && members_.is_witness(follower.id);
    });
}

Instant CleanStop::end_of(Phase phase, Instant now) const {
    const Duration election_timeout = config_.raft.election_timeout_min;
    const Duration exchange_max =
        std::min(election_timeout, std::max<Duration>(std::chrono::seconds{2}, 4 * members_.round_trip()));
    switch (phase) {
        case Phase::choosing:
            return began_ + catch_up_wait_max;
        case Phase::campaigning:
        case Phase::transferring:
            return now + exchange_max;
        case Phase::following:
            return now + 2 * exchange_max;  // Two entries commit, one after the other.
        case Phase::lingering:
            return now + config_.raft.heartbeat_interval;
        case Phase::releasing:
            return hears_witness() ? now + 2 * election_timeout : now;
        case Phase::running:
        case Phase::complete:
            break;
    }
    return now;
}

}  // namespace kvbus::node
