// Reports a node's health to systemd and to the HTTP thread. Owned by the loop thread.
//
// Invariant: only the loop feeds systemd's watchdog, and only if the disk thread has progressed since last
// time.
#pragma once

#include <string>

#include "admin/published.h"
#include "base/check.h"
#include "node/node.h"
#include "storage/disk_thread.h"

namespace kvbus::kvd {

void set_systemd_status(const std::string& status);

class Supervision {
  public:
    Supervision(std::string name, const node::Node& node, const storage::DiskThread& disk,
                admin::Published& published, bool has_http);

    void turn(Instant now);
    void begin_to_stop();
    // Under kvbus-etcd, a member is ready only when its API is ready too.
    void await_api() {
        KV_CHECK(!is_ready_, "the member was reported ready before its API");
        api_ = Api::awaited;
    }
    void note_api_ready() {
        if (api_ == Api::awaited) api_ = Api::ready;
    }
    [[nodiscard]] Instant deadline() const { return next_report_; }

  private:
    enum class Api : std::uint8_t { not_needed, awaited, ready };

    void report(Instant now, node::Health health);

    std::string name_;
    const node::Node& node_;
    const storage::DiskThread& disk_;
    admin::Published& published_;
    admin::Reporter reporter_;
    bool has_watchdog_;
    Instant next_report_;           // never: nobody listens
    raft::Role role_;               // as of the last report
    bool is_stood_in_for_ = false;  // as of the last report
    std::string status_;
    Instant fed_for_{};  // the disk's last progress when the watchdog was last fed
    Api api_ = Api::not_needed;
    bool is_ready_ = false;
    bool is_stopping_ = false;
};

}  // namespace kvbus::kvd
