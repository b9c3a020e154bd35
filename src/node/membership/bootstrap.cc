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

bool needs_higher_level(std::string_view encoded_request) {
    const auto decoded = wire::RequestReader(encoded_request).next();
    const auto* command = std::get_if<machine::Command>(&std::get<wire::Request>(decoded).body);
    return command != nullptr && machine::level_of(command->operation) > machine::level_first;
}

}  // namespace

Bootstrap::Bootstrap(const Config& config, const raft::Boot& boot, const Replica& replica,
                     const Members& members, Answers& answers)
    : config_(config),
      replica_(replica),
      members_(members),
      answers_(answers),
      is_complete_(config.bootstrap_wait == Duration::zero() || !is_founder_without_log(boot) ||
                   config.raft.is_witness) {}

// The other requests are answered by this node alone, even without a leader.
bool Bootstrap::needs_cluster(const wire::Request& request) {
    if (const auto* range = std::get_if<wire::RangeRequest>(&request.body)) return !range->serializable;
    return !std::holds_alternative<wire::StatusRequest>(request.body) &&
           !std::holds_alternative<wire::MembersRequest>(request.body) &&
           !std::holds_alternative<wire::SettingsRequest>(request.body) &&
           !std::holds_alternative<wire::ConnectionsRequest>(request.body);
}

void Bootstrap::defer(Instant now, Requester requester, Instant deadline, std::string_view encoded_request) {
    if (!answers_.admit_request(requester, encoded_request.size())) return;
    const Instant release_at = needs_higher_level(encoded_request) ? deadline : now + (deadline - now) / 2;
    deferred_.push_back({std::move(requester), release_at, deadline, std::string(encoded_request)});
}

bool Bootstrap::has_final_level(Instant now) const {
    const machine::Level common = members_.common_level(now);
    return replica_.machine.level() >= (common ? common : members_.own_level());
}

bool Bootstrap::waits_for_absent_member(Instant now) const {
    return replica_.role.leader && !members_.common_level(now) && !has_final_level(now);
}

void Bootstrap::warn_of_absent_members(Instant now) const {
    log_warn("member " + config_.name + ": the new cluster stays at level " +
             std::to_string(replica_.machine.level().value) +
             ", which rejects large values, until these members are started or removed: " +
             members_.names_below(now, machine::level_first));
}

void Bootstrap::turn(Instant now, const Cancellations& cancelled, const Serve& serve) {
    now_ = now;
    if (replica_.role.leader && give_up_at_ == never) give_up_at_ = now + config_.bootstrap_wait;
    is_complete_ = has_final_level(now) || now >= give_up_at_;
    const bool misses_member = waits_for_absent_member(now);
    if (is_complete_ && misses_member) warn_of_absent_members(now);

    for (Deferred& entry : std::exchange(deferred_, {})) {
        if (cancelled.contains(entry.requester)) {
            answers_.release(entry.requester, entry.request.size());
        } else if (now >= entry.deadline) {
            answers_.release(entry.requester, entry.request.size());
            answers_.error(entry.requester, Code::unavailable,
                           replica_.role.leader ? "the new cluster is still starting; nothing was applied"
                                                : "there is no leader; nothing was applied");
        } else if (is_complete_ || (misses_member && now >= entry.release_at)) {
            answers_.release(entry.requester, entry.request.size());
            auto decoded = wire::RequestReader(entry.request).next();
            serve(std::move(entry.requester), entry.deadline, std::get<wire::Request>(decoded));
        } else {
            deferred_.push_back(std::move(entry));
        }
    }
}

// The level and the leader may change later in the iteration than turn() runs.
Instant Bootstrap::deadline() const {
    if (is_complete_) return never;
    if (has_final_level(now_) || (replica_.role.leader && give_up_at_ == never)) return at_once;
    const bool misses_member = waits_for_absent_member(now_);
    Instant next = give_up_at_;
    for (const Deferred& entry : deferred_)
        next = std::min(next, misses_member ? entry.release_at : entry.deadline);
    return next;
}

}  // namespace kvbus::node
