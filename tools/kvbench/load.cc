#include "kvbench/load.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/clock.h"

namespace kvbus::bench {

Load::Load(Plan plan, Window& window) : source_(std::move(plan)) {
    const std::uint32_t clients = source_.plan.clients;
    const auto connections = static_cast<std::uint32_t>(source_.plan.connections.size());
    KV_CHECK(connections > 0 && connections <= clients);
    const auto make_worker = source_.plan.rate > 0 ? make_open_loop : make_closed_loop;
    for (Share share; share.connection < connections; ++share.connection) {
        share.slots = clients / connections + (share.connection < clients % connections ? 1 : 0);
        workers_.push_back(make_worker(source_, share, window));
        share.first_client += share.slots;
    }
}

Load::~Load() {
    (void)finish();
}

void Load::start() {
    const Instant now = monotonic_now();
    for (auto& worker : workers_)
        drained_.push_back(worker->start(now));
}

void Load::stop() {
    for (auto& worker : workers_)
        worker->stop();
}

bool Load::drained(Duration patience) {
    const Instant until = monotonic_now() + patience;
    return std::all_of(drained_.begin(), drained_.end(), [until](const std::future<void>& worker) {
        return worker.wait_for(until - monotonic_now()) == std::future_status::ready;
    });
}

std::uint64_t Load::completed() const {
    std::uint64_t sum = 0;
    for (const auto& worker : workers_)
        sum += worker->meter().completed();
    return sum;
}

Tally Load::finish() {
    stop();
    for (const auto& worker : drained_)
        worker.wait();
    Tally tally;
    for (const auto& worker : workers_)
        tally.add(worker->meter().tally());
    return tally;
}

}  // namespace kvbus::bench
