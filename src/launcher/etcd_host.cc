#include "launcher/etcd_host.h"

#include <utility>

#include "base/log.h"
#include "launcher/settings/shown_settings.h"

namespace kvbus::launcher {

EtcdHost::EtcdHost(const EtcdSettings& settings, const Plan& plan, const kvd::Config& config,
                   DataDirectory& directory, const PeerNetwork& network, Descriptor audit_file)
    : settings_(settings),
      plan_(plan),
      directory_(directory),
      network_(network),
      audit_file_(std::move(audit_file)),
      export_timeout_(config.is_witness ? Duration{} : plan.export_timeout),
      exporter_(directory.database_export(), export_timeout_, 2 * config.election_timeout) {}

Result<void> EtcdHost::on_loaded(node::LogPosition loaded) {
    has_loaded_ = true;
    audit_file_ = Descriptor();
    return directory_.on_loaded(loaded);
}

Instant EtcdHost::on_turn(Instant now, node::Node& node) {
    return wants_final_state() ? exporter_.turn(now, node) : never;
}

void EtcdHost::on_level(machine::Level level) {
    if (level >= machine::level_peer_urls && !std::exchange(has_upgraded_layout_, true))
        directory_.upgrade_layout();
}

void EtcdHost::before_log_grows() {
    if (wants_final_state()) directory_.database_export().withdraw();
}

void EtcdHost::on_stopped(std::optional<node::FinalState>&& state) {
    has_stopped_ = true;
    final_state_ = std::move(state);
}

etcd::CertificateExpiry EtcdHost::peer_certificate_expiry() const {
    return network_.certificate_expiry();
}

std::vector<NodeSetting> EtcdHost::shown_settings(std::vector<NodeSetting> rows,
                                                  const kvd::Config& in_force) const {
    return launcher::shown_settings(settings_, plan_, rows, in_force.memory_limit_bytes);
}

void EtcdHost::finish() {
    directory_.finish_upgrade();
    if (!has_stopped_) return;
    // The member's own data is whole without the export, so a failure does not change the exit status.
    if (const Result<void> written = exporter_.export_final_state(std::move(final_state_)); !written)
        log_warn("member/snap/db is no backup of this member: " + written.error().message +
                 ". Copy all of the directory 'member' instead");
}

}  // namespace kvbus::launcher
