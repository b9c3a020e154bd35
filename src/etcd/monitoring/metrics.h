// The page /metrics, under the names that etcd's alerts and dashboards use. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "base/queues/overload_log.h"
#include "etcd/certificates/expiry.h"
#include "etcd/monitoring/call_meter.h"
#include "wire/node_status.h"

namespace kvbus::etcd {

struct Measurements {
    const CallMeter& calls;
    const wire::NodeStatus* node = nullptr;  // It is null while the node does not answer.
    bool has_leader = false;
    std::uint64_t watches = 0;
    std::uint64_t paused_watches = 0;
    std::uint64_t unsent_events = 0;
    std::uint64_t open_files = 0;  // These two are of the API's process.
    std::uint64_t open_files_max = 0;
    std::uint64_t quota_bytes = 0;  // This is the API's own quota, or 0.
    // Only a stand-alone kvetcd sets these.
    std::uint64_t resident_bytes = 0;
    std::uint64_t cpu_us = 0;
    CertificateExpiry certificate{};
    const OverloadLog* overload = nullptr;
    std::uint64_t queued_calls = 0;
};

[[nodiscard]] std::string metrics_page(const Measurements& measured);

}  // namespace kvbus::etcd
