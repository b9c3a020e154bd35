#include "node/witnesses.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "node/membership/member_plan.h"
#include "raft/membership.h"

namespace kvbus::node {
namespace {

constexpr Duration unheard_max = std::chrono::seconds{2};  // Members greet each other every second.

}  // namespace

bool may_come_from_witness(const wire::PeerBody& body) {
    const auto* message = std::get_if<raft::Message>(&body);
    if (message == nullptr) return std::holds_alternative<wire::Greeting>(body);
    return std::holds_alternative<raft::HeartbeatReply>(message->body) ||
           std::holds_alternative<raft::WitnessReply>(message->body) ||
           std::holds_alternative<raft::WitnessVote>(message->body);
}

Witnesses::Witnesses(const Config& config, Replica& replica, const Members& members,
                     const HealthMonitor& health, Gate& gate, Alarms& alarms)
    : config_(config), replica_(replica), members_(members), health_(health), gate_(gate), alarms_(alarms) {
    update_brief();
}

void Witnesses::update_brief() {
    raft::Core& core = replica_.core;
    if (const auto& record = core.witness_record()) {
        if (adopted_keys_ == record->brief.keys) return;
        adopted_keys_ = record->brief.keys;
        if (auto keys = wire::decode_witness_keys(adopted_keys_.view())) gate_.adopt(std::move(*keys));
        return;
    }
    if (core.membership().witnesses.empty()) return;
    const std::uint64_t auth_revision = replica_.machine.auth().state().revision;
    if (briefed_auth_revision_ == auth_revision && briefed_members_ == core.applied_membership()) return;
    briefed_auth_revision_ = auth_revision;
    briefed_members_ = core.applied_membership();
    const wire::WitnessKeys keys = gate_.node_keys();
    core.brief_witnesses({.members = raft::encode(without_epochs(briefed_members_)),
                          .keys = keys.nodes.empty() ? Blob{} : wire::encode_witness_keys(keys)});
}

std::string Witnesses::names_of(const std::vector<NodeId>& nodes, const char* conjunction) const {
    std::string names;
    for (const NodeId node : nodes) {
        const std::string name = members_.name_of(node);
        names += (names.empty() ? "" : conjunction) + (name.empty() ? "a former member" : name);
    }
    return names;
}

void Witnesses::update_alarm(Instant now) {
    const bool has_witness = config_.raft.is_witness || !replica_.core.membership().witnesses.empty();
    if (!has_witness && holders_.empty() && needed_holders_.empty()) return;
    std::vector<NodeId> holders = replica_.core.holders(), needed = replica_.core.needed_holders();
    const auto is_heard = [&](NodeId holder) {
        return health_.last_heard(holder) != Instant{} && now - health_.last_heard(holder) < unheard_max;
    };
    if (std::ranges::any_of(needed, is_heard)) needed.clear();
    if (holders == holders_ && needed == needed_holders_) return;
    holders_ = std::move(holders);
    needed_holders_ = std::move(needed);
    if (!needed_holders_.empty()) {
        const std::string names = names_of(needed_holders_, " or ");
        alarms_.raise(now, AlarmType::witness,
                      "the cluster waits for member " + names + ", which may have writes that " +
                          config_.name + " lacks. Start " + names +
                          "; if its data is gone for good, see RECOVERY.md, 'The member that the witness "
                          "needs is lost'");
    } else if (!holders_.empty()) {
        alarms_.raise(now, AlarmType::witness,
                      "the witness stands in, so new writes may be only on the disk of " +
                          names_of(holders_, " and ") +
                          ". Bring the missing or slow members back, and stop no other member until then");
    } else {
        alarms_.clear(AlarmType::witness);
    }
}

}  // namespace kvbus::node
