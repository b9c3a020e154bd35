// The program that runs a member, where it has duties of its own. kvd has none, and so uses this class as it
// is; kvbus-etcd overrides it (launcher/etcd_host.h). The loop thread calls each function, unless stated.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/inspect.h>

#include "etcd/certificates/expiry.h"
#include "node/node.h"

namespace kvbus::kvd {

struct Config;

class Host {
  public:
    virtual ~Host() = default;

    // Called before the node changes the state that it has loaded. An error ends the process.
    [[nodiscard]] virtual Result<void> on_loaded(node::LogPosition /*loaded*/) { return {}; }
    // Called after each iteration of the node. Returns when it must be called again at the latest.
    [[nodiscard]] virtual Instant on_turn(Instant /*now*/, node::Node& /*node*/) { return never; }
    // Called at the end of each iteration in which the member does not end.
    virtual void on_level(machine::Level /*level*/) {}
    // Called by the disk thread, before it stores entries or a snapshot.
    virtual void before_log_grows() {}
    // Called once the loop has ended, if the host wants the state.
    [[nodiscard]] virtual bool wants_final_state() const { return false; }
    virtual void on_stopped(std::optional<node::FinalState>&& /*state*/) {}

    [[nodiscard]] virtual std::string export_warning() const { return {}; }
    [[nodiscard]] virtual etcd::CertificateExpiry peer_certificate_expiry() const { return {}; }
    // Translates the rows of kvd's table into the settings that the host's users know.
    [[nodiscard]] virtual std::vector<NodeSetting> shown_settings(std::vector<NodeSetting> rows,
                                                                  const Config& /*in_force*/) const {
        return rows;
    }
};

}  // namespace kvbus::kvd
