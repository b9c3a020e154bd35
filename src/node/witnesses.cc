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
    update_witness_config();
}

void Witnesses::update_witness_config() {
    raft::Core& core = replica_.core;
    if (const auto& record = core.witness_record()) {
        if (adopted_keys_ == record->witness_config.keys) return;
        adopted_keys_ = record->witness_config.keys;
        if (auto keys = wire::decode_witness_keys(adopted_keys_.view())) gate_.adopt(std::move(*keys));
        return;
    }
    if (core.membership().witnesses.empty()) return;
    const std::uint64_t auth_revision = replica_.machine.auth().state().revision;
    if (configured_auth_revision_ == auth_revision && configured_members_ == core.committed_membership())
        return;
    configured_auth_revision_ = auth_revision;
    configured_members_ = core.committed_membership();
    const wire::WitnessKeys keys = gate_.node_keys();
    core.set_witness_config({.members = raft::encode(with_few_epochs(configured_members_)),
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

std::string Witnesses::alarm_message(Instant now) const {
    const raft::Core& core = replica_.core;
    const auto is_heard = [&](NodeId holder) {
        return health_.last_heard(holder) != Instant{} && now - health_.last_heard(holder) < unheard_max;
    };
    if (const auto& needed = core.needed_holders();
        !needed.empty() && std::ranges::none_of(needed, is_heard)) {
        const std::string names = names_of(needed, " or ");
        return "the cluster waits for member " + names + ", which may have writes that " + config_.name +
               " lacks, and may still be serving. Start or reconnect " + names +
               "; if its data is gone for good, switch its machine off, and see RECOVERY.md, 'The member "
               "that the witness needs is lost'";
    }
    if (const std::vector<NodeId> holders = core.holders(); !holders.empty())
        return "the witness stands in, so new writes may be only on the disk of " +
               names_of(holders, " and ") +
               ". Bring the missing members back, let them catch up, and stop no other member until then";
    if (core.record_state() == raft::RecordState::overdue)
        return "the witness has not stored the record of the leader " + config_.name +
               ", and may be unable to stand in. Look at its service, its link and its log, and stop no "
               "member until then";
    return {};
}

void Witnesses::update_alarm(Instant now) {
    const bool has_witness = config_.raft.is_witness || !replica_.core.membership().witnesses.empty();
    if (!has_witness) return alarms_.clear(AlarmType::witness);
    if (std::string message = alarm_message(now); !message.empty())
        return alarms_.raise(now, AlarmType::witness, std::move(message));
    alarms_.clear(AlarmType::witness);
}

void Witnesses::on_greeting(NodeId from, const wire::Greeting& greeting) {
    if (!members_.is_witness(from) || !raft::is_voter(replica_.core.membership(), from)) return;
    reporter_ = from;
    version_ = greeting.version;
    report_ = greeting.report;
}

void Witnesses::add_report_to(wire::NodeStatus& status) const {
    if (!members_.is_witness(reporter_)) return;
    status.witness_version = version_;
    status.witness_report = report_;
}

}  // namespace kvbus::node
