// What kvbus-etcd does while its member runs: it keeps etcd's layout of the data directory, exports
// member/snap/db, and reports its settings and its peer certificates. Owned by the loop thread.
#pragma once

#include <optional>
#include <vector>

#include "base/descriptor.h"
#include "kvd/running/host.h"
#include "launcher/directory/data_directory.h"
#include "launcher/exports/exporter.h"
#include "launcher/peers/peer_network.h"
#include "launcher/plan.h"

namespace kvbus::launcher {

class EtcdHost final : public kvd::Host {
  public:
    // The references outlive the host. `audit_file` stays open until the member has opened that file too.
    EtcdHost(const EtcdSettings& settings, const Plan& plan, const kvd::Config& config,
             DataDirectory& directory, const PeerNetwork& network, Descriptor audit_file);

    Result<void> on_loaded(node::LogPosition loaded) override;
    Instant on_turn(Instant now, node::Node& node) override;
    void on_level(machine::Level level) override;
    void before_log_grows() override;
    [[nodiscard]] bool wants_final_state() const override { return export_timeout_ > Duration{}; }
    void on_stopped(std::optional<node::FinalState>&& state) override;
    [[nodiscard]] std::string export_warning() const override { return exporter_.warning(); }
    [[nodiscard]] etcd::CertificateExpiry peer_certificate_expiry() const override;
    [[nodiscard]] std::vector<NodeSetting> shown_settings(std::vector<NodeSetting> rows,
                                                          const kvd::Config& in_force) const override;

    [[nodiscard]] bool has_loaded() const { return has_loaded_; }
    // Call it after kvd::serve(), which has freed the ports and the member's other memory by then.
    void finish();

  private:
    const EtcdSettings& settings_;
    const Plan& plan_;
    DataDirectory& directory_;
    const PeerNetwork& network_;
    Descriptor audit_file_;
    const Duration export_timeout_;  // Zero turns all exports off.
    Exporter exporter_;
    bool has_loaded_ = false;
    bool has_upgraded_layout_ = false;
    bool has_stopped_ = false;
    std::optional<node::FinalState> final_state_;
};

}  // namespace kvbus::launcher
