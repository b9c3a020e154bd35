#include "node/membership/bootstrap.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/log.h"

namespace kvbus::node {
namespace {

// Also true after a restore. A node that joins knows no voters yet.
bool is_founder_without_log(const raft::Boot& boot) {
    return !boot.membership.voters.empty() && boot.entries.empty() && boot.base == boot.log_start;
}

}  // namespace

Bootstrap::Bootstrap(const Config& config, const raft::Boot& boot, const Replica& replica,
                     const Members& members, Answers& answers)
    : config_(config),
      replica_(replica),
      members_(members),
      answers_(answers),
      is_complete_(config.bootstrap_wait == Duration::zero() || !is_founder_without_log(boot)) {}

// The other requests are answered by this node alone, even without a leader.
bool Bootstrap::needs_cluster(const wire::Request& request) {
    if (const auto* range = std::get_if<wire::RangeRequest>(&request.body)) return !range->serializable;
    return !std::holds_alternative<wire::StatusRequest>(request.body) &&
           !std::holds_alternative<wire::MembersRequest>(request.body) &&
           !std::holds_alternative<wire::SettingsRequest>(request.body) &&
           !std::holds_alternative<wire::ConnectionsRequest>(request.body);
}

void Bootstrap::hold(Asker asker, Instant deadline, std::string_view encoded_request) {
    if (!answers_.admit_request(asker, encoded_request.size())) return;
    held_.push_back({std::move(asker), deadline, std::string(encoded_request)});
    next_expiry_ = std::min(next_expiry_, deadline);
}

bool Bootstrap::has_final_level(Instant now) const {
    const machine::Level common = members_.read_by_all(now);
    return replica_.machine.level() >= (common ? common : config_.reads);
}

void Bootstrap::turn(Instant now, const Serve& serve) {
    last_turn_ = now;
    if (now >= next_expiry_) expire(now);
    if (replica_.role.leader && give_up_at_ == never) give_up_at_ = now + config_.bootstrap_wait;
    if (!has_final_level(now)) {
        if (now < give_up_at_) return;
        if (const std::string absent = members_.names_below(now, machine::level_first); !absent.empty())
            log_warn("node " + config_.name + ": the new cluster stays at level " +
                     std::to_string(replica_.machine.level().value) +
                     " until these members have started: " + absent);
    }
    is_complete_ = true;
    for (Held& held : std::exchange(held_, {})) {
        answers_.release(held.asker, held.request.size());
        auto decoded = wire::RequestReader(held.request).next();
        serve(std::move(held.asker), held.deadline, std::get<wire::Request>(decoded));
    }
}

void Bootstrap::expire(Instant now) {
    const std::string_view reason =
        replica_.role.leader ? "the new cluster is waiting for all its members to start; nothing was applied"
                             : "there is no leader; nothing was applied";
    next_expiry_ = never;
    for (const Held& held : held_) {
        if (held.deadline > now) {
            next_expiry_ = std::min(next_expiry_, held.deadline);
            continue;
        }
        answers_.error(held.asker, Code::unavailable, reason);
        answers_.release(held.asker, held.request.size());
    }
    std::erase_if(held_, [&](const Held& held) { return held.deadline <= now; });
}

// The level and the leader change after turn(), later in the node's turn.
Instant Bootstrap::deadline() const {
    if (is_complete_) return never;
    const bool has_news = has_final_level(last_turn_) || (replica_.role.leader && give_up_at_ == never);
    return has_news ? at_once : std::min(give_up_at_, next_expiry_);
}

}  // namespace kvbus::node
