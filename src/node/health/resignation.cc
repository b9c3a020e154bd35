#include "node/health/resignation.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace kvbus::node {

bool DiskLag::is_slow(Instant now, Index commit, Index durable) {
    const bool was_awaiting = awaited_ != Index{};
    if (awaited_ && durable >= awaited_) {
        sum_ = now - since_ >= lag_min_ ? sum_ + (now - since_) : Duration{};
        awaited_ = {};
    }
    const bool has_risen = std::exchange(commit_, commit) < commit;
    if (!awaited_ && commit > durable) {
        awaited_ = commit;
        since_ = now;
    } else if (!awaited_ && has_risen && !was_awaiting) {
        sum_ = {};  // This disk was part of the quorum.
    }
    return awaited_ && now - since_ >= lag_min_ && sum_ + (now - since_) >= sum_max_;
}

void Resignation::turn(Instant now) {
    if (!replica_.leads()) return lag_.forget();
    if (lag_.is_slow(now, replica_.applied.index, replica_.core.durable()))
        (void)hand_over(now, for_slow_disk_, "has a disk that is far slower than the others'");
}

void Resignation::begin_to_stop(Instant now) {
    const Duration wait_max = std::max<Duration>(std::chrono::seconds{2}, 4 * members_.round_trip());
    Succession succession(config_.raft.election_timeout_min);
    const bool waits = stop_at_ == never && replica_.leads() && hand_over(now, succession, "is to stop");
    stop_at_ = waits ? now + std::min(config_.raft.election_timeout_min, wait_max) : now;
}

bool Resignation::may_stop(Instant now) const {
    return stop_at_ != never && (now >= stop_at_ || (replica_.role.leader && !replica_.leads()));
}

bool Resignation::hand_over(Instant now, Succession& succession, std::string_view why) {
    const auto successor = succession.next(now, replica_.core.status(), replica_.core.membership());
    if (!successor || !replica_.core.hand_over(now, *successor).ok()) return false;
    log_info("member " + config_.name + " " + std::string(why) + ", and hands over its leadership to " +
             members_.name_of(*successor));
    return true;
}

}  // namespace kvbus::node
