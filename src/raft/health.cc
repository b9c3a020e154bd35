#include "raft/health.h"

namespace kvbus::raft {

void HealthTracker::update(const Observation& seen, Duration round_max) {
    if (seen.has_failed) {
        health_ = Health::failed;
        round_end_ = {};
        return;
    }
    if (health_ == Health::failed) health_ = Health::returning;
    if (seen.match >= seen.committed) {
        health_ = Health::current;
        round_end_ = {};
        return;
    }

    const bool is_overdue = round_end_ && seen.now - round_began_ >= round_max;
    const bool has_ended = round_end_ && seen.match >= round_end_;
    if (is_overdue) {
        // A catch-up must not wait for a quick round: no round is shorter than one sync of the member,
        // however slowly the writers go.
        const bool has_what_it_missed = has_ended || health_ == Health::current || health_ == Health::lagging;
        health_ = has_what_it_missed && !seen.needs_snapshot ? Health::lagging : Health::catching_up;
    } else if (has_ended) {
        health_ = Health::current;
    }
    if (has_ended || !round_end_) {
        round_end_ = seen.committed;
        round_began_ = seen.now;
    }
}

}  // namespace kvbus::raft
