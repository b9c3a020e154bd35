#include "kvd/supervision.h"

#include <cstdlib>
#include <utility>

#include <systemd/sd-daemon.h>

#include "admin/summary.h"
#include "base/log.h"
#include "raft/membership.h"

namespace kvbus::kvd {

void set_systemd_status(const std::string& status) {
    sd_notify(0, ("STATUS=" + status).c_str());
}

Supervision::Supervision(std::string name, const node::Node& node, const storage::DiskThread& disk,
                         admin::Published& published, bool has_http)
    : name_(std::move(name)),
      node_(node),
      disk_(disk),
      published_(published),
      has_watchdog_(sd_watchdog_enabled(0, nullptr) > 0),
      next_report_(has_http || std::getenv("NOTIFY_SOCKET") != nullptr ? at_once : never) {}

void Supervision::turn(Instant now) {
    const node::Health health = is_stopping_ ? node::Health::stopping : node_.health();
    const bool has_changed = health != published_.health.load(std::memory_order_relaxed);
    const bool is_report_stale =
        node_.core().role() != role_ || node_.core().is_stood_in_for() != is_stood_in_for_;
    if (next_report_ != never && (now >= next_report_ || has_changed || is_report_stale)) report(now, health);
    if (has_changed) published_.health = health;
    if (is_ready_ || is_stopping_ || api_ == Api::awaited || !node_.serving()) return;
    is_ready_ = true;
    log_info("member " + name_ + " serves");
    // Scripts wait for these words of etcd, and take the first line for proof that the member was not
    // removed.
    if (api_ == Api::ready) {
        if (raft::members_of(node_.core().membership()).size() > 1)
            log_info("established TCP streaming connection with remote peer");
        log_info("ready to serve client requests");
    }
    sd_notify(0, "READY=1");
}

void Supervision::report(Instant now, node::Health health) {
    constexpr Duration retry_interval = std::chrono::milliseconds{1};
    role_ = node_.core().role();
    is_stood_in_for_ = node_.core().is_stood_in_for();
    const auto report = reporter_.report(now, node_.status(now), disk_.last_moved());
    next_report_ = now + (published_.offer(report) ? admin::report_interval : retry_interval);
    if (const std::string status = admin::summary_of(health, report->status);
        std::exchange(status_, status) != status)
        set_systemd_status(status);
    if (has_watchdog_ && std::exchange(fed_for_, report->disk_moved) != report->disk_moved)
        sd_notify(0, "WATCHDOG=1");
}

void Supervision::begin_to_stop() {
    if (!std::exchange(is_stopping_, true)) sd_notify(0, "STOPPING=1");
}

}  // namespace kvbus::kvd
