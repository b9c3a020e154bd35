#include "node/health/resignation.h"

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
        sum_ = {};  // The local disk was part of the quorum.
    }
    return awaited_ && now - since_ >= lag_min_ && sum_ + (now - since_) >= sum_max_;
}

void Resignation::turn(Instant now) {
    if (!replica_.leads()) return lag_.forget();
    if (!lag_.is_slow(now, replica_.applied.index, replica_.core.durable())) return;
    const auto successor = succession_.next(now, replica_.core.status(), replica_.core.membership());
    if (!successor || !replica_.core.hand_over(now, *successor).ok()) return;
    log_info("member " + config_.name +
             " has a disk that is far slower than the others', and hands over its leadership to " +
             members_.name_of(*successor));
}

}  // namespace kvbus::node
