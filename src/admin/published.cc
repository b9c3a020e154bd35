#include "admin/published.h"

#include <utility>

#include "base/latencies.h"

namespace kvbus::admin {

std::shared_ptr<const Report> Reporter::report(Instant now, wire::NodeStatus status, Instant disk_moved) {
    using Seconds = std::chrono::duration<double>;
    if (sampled_ == never) sampled_ = now;
    if (now - sampled_ >= report_interval / 2) {
        const Latencies before = std::exchange(served_, served_requests(status));
        const Latencies added = since(served_, before);
        const std::uint64_t writes = status.writes_applied - std::exchange(writes_, status.writes_applied);
        const double seconds = Seconds(now - sampled_).count();
        samples_.push_back({now, static_cast<double>(writes) / seconds,
                            static_cast<double>(count_of(added)) / seconds,
                            1000 * Seconds(quantile(added, 0.99).value_or(Duration{})).count()});
        sampled_ = now;
        std::erase_if(samples_, [&](const Sample& sample) { return now - sample.at > charted_time; });
    }
    return std::make_shared<const Report>(Report{now, std::move(status), disk_moved, samples_});
}

bool Published::offer(std::shared_ptr<const Report> report) {
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (lock) report_.swap(report);
    return lock.owns_lock();
}

std::shared_ptr<const Report> Published::report() const {
    const std::lock_guard lock(mutex_);
    return report_;
}

}  // namespace kvbus::admin
