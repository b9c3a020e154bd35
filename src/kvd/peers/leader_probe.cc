#include "kvd/peers/leader_probe.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "kvd/peers/peer_port_client.h"
#include "kvd/running/rebuild.h"
#include "raft/membership.h"
#include "wire/addresses/peer_address.h"
#include "wire/members.h"

namespace kvbus::kvd {
namespace {

constexpr Duration answer_time_min = std::chrono::seconds{1};

// The peers of kvd are admitted by keys in the state, and an archive is completed from the replayed log.
bool may_start_without_state(const Config& config) {
    return config.form == MemberForm::kvbus_etcd && config.archive_dir.empty() && !has_started_itself();
}

}  // namespace

bool LeaderProbe::is_obsolete(ClusterId cluster, const raft::Membership& membership, Index last) {
    if (!std::exchange(has_asked_, true) && may_start_without_state(config_)) ask(cluster, membership);
    return last.value < leader_log_start_;
}

void LeaderProbe::ask(ClusterId cluster, const raft::Membership& membership) {
    const auto members = wire::decode_directory(membership.directory.view());
    if (!members) return;
    const auto timeout =
        std::chrono::ceil<std::chrono::milliseconds>(std::max(config_.election_timeout, answer_time_min));
    for (const wire::MemberRecord& member : *members) {
        const std::string url = wire::primary_url_in(member.peer_url);
        if (!raft::may_lead(membership, member.id) || member.name == config_.name || !wire::tcp_url_of(url))
            continue;
        askers_.emplace_back([this, cluster, url, timeout] {
            const auto status = peer_port_client(config_, {url}, timeout)->status(url);
            if (status && status->header.cluster == cluster && status->role == "leader")
                leader_log_start_ = status->log_start;
        });
    }
}

}  // namespace kvbus::kvd
