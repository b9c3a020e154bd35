#include "kvd/peers/leader_probe.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/own_program.h"
#include "kvd/exit_status.h"
#include "kvd/peers/peer_port_client.h"
#include "wire/addresses/peer_address.h"
#include "wire/members.h"

namespace kvbus::kvd {
namespace {

constexpr const char* loads_state_variable = "KVBUS_LOADS_STATE";
constexpr Duration answer_time_min = std::chrono::seconds{1};

// The peers of kvd are admitted by keys in the state, and an archive is completed from the replayed log.
bool may_start_without_state(const Config& config) {
    return config.network != nullptr && config.archive_dir.empty() &&
           std::getenv(loads_state_variable) == nullptr;
}

}  // namespace

bool LeaderProbe::is_obsolete(const raft::Membership& membership, Index last) {
    if (!std::exchange(has_asked_, true) && may_start_without_state(config_)) ask(membership);
    return last.value < leader_log_start_;
}

void LeaderProbe::ask(const raft::Membership& membership) {
    const auto members = wire::decode_directory(membership.directory.view());
    if (!members) return;
    const auto timeout =
        std::chrono::ceil<std::chrono::milliseconds>(std::max(config_.election_timeout, answer_time_min));
    for (const wire::MemberRecord& member : *members) {
        const std::string url = wire::primary_url_in(member.peer_url);
        if (member.name == config_.name || !wire::tcp_url_of(url)) continue;
        askers_.emplace_back([this, url, timeout] {
            const auto status = peer_port_client(config_, {url}, timeout)->status(url);
            if (status && status->role == "leader") leader_log_start_ = status->log_start;
        });
    }
}

void start_again_with_state(char* const* argv) {
    log_warn("the leader's snapshot has not come; the member starts again, and loads its own state");
    finish_log();
    if (setenv(loads_state_variable, "1", 1) == 0) execute_again(argv);
    std::_Exit(exit_error);
}

}  // namespace kvbus::kvd
