#include "kvbench/watchers.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/clock.h"

namespace kvbus::bench {

struct Watchers::Group {
    Group(const ClientOptions& options, Window& window) : meter(window, Late::counted), client(options) {}

    // `last` is the revision of the watcher's previous event.
    void receive(const Result<WatchBatch>& batch, Revision& last) {
        const std::lock_guard lock{mutex};
        if (!batch.ok()) return meter.failed(batch.error());
        const Instant now = monotonic_now();
        for (const WatchEvent& event : batch->events) {
            Instant started;
            if (std::exchange(last, event.kv.mod_revision) >= event.kv.mod_revision) {
                meter.failed({Code::internal, "a watcher got an event twice or out of order"});
            } else if (event.kv.value.size() < sizeof started) {
                meter.failed({Code::internal, "a watched key was changed, but not by this run"});
            } else {
                std::memcpy(&started, event.kv.value.data(), sizeof started);
                meter.succeeded(started, now);
            }
        }
    }

    std::mutex mutex;  // a watch that the Client refuses ends on the owner's thread
    Meter meter;
    Client client;
};

Watchers::Watchers(const Plan& plan, std::uint32_t count, Revision after, Window& window) : count_(count) {
    const WatchOptions options{.range_end = prefix_end(plan.prefix), .revision = Revision{after.value + 1}};
    for (std::uint32_t i = 0; i < count; ++i) {
        if (i < plan.connections.size())
            groups_.push_back(std::make_unique<Group>(plan.connections[i], window));
        Group& group = *groups_[i % plan.connections.size()];
        const auto receive = [&group, last = after](const Result<WatchBatch>& batch) mutable {
            group.receive(batch, last);
        };
        watches_.push_back(group.client.watch(plan.prefix, options, receive));
    }
}

Watchers::~Watchers() = default;

std::uint64_t Watchers::missing(std::uint64_t puts) const {
    std::uint64_t missing = puts * count_;
    for (const auto& group : groups_)
        missing -= std::min(missing, group->meter.completed());
    return missing;
}

Tally Watchers::finish(std::uint64_t puts) {
    watches_.clear();
    Tally tally;
    for (const auto& group : groups_)
        tally.add(group->meter.tally());
    if (const std::uint64_t lost = missing(puts); lost > 0)
        tally.add_error({Code::timeout, "an event did not reach its watcher"}, lost);
    return tally;
}

}  // namespace kvbus::bench
