#include "node/health/monitor.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "node/membership/member_plan.h"

namespace kvbus::node {
namespace {

// Members greet a node within a second. A later greeting is no reason to stop a cluster that is in use.
constexpr Duration startup_window = std::chrono::minutes{1};

constexpr std::string_view corruption_advice =
    "it serves nothing. Start it again: it builds its state anew from its disk, and serves once that "
    "compares equal. If the alarm stays, its disk holds the difference: rebuild it from the others, with an "
    "empty data directory, as the runbook says under 'A state that differs'. Keep the old directory: if "
    "other members were started from old copies, it has writes that they lack";

constexpr std::string_view advice_for_blank_witness =
    "This witness has an empty data directory, and does not vote until a leader has reached all other "
    "members";

constexpr std::string_view advice_beside_witness =
    "A witness with an empty data directory, as at the first start, votes only after all other members have "
    "run together. ";

constexpr std::string_view advice_for_witness_of_other_history =
    "Check that the members' volumes are mounted. To go on with the data that they have now, stop the "
    "witness, empty its data directory, and start it again (RECOVERY.md, A cluster that was founded twice)";

std::string_view advice_in_outage(bool disk_is_empty, bool is_under_kvbus_etcd) {
    if (disk_is_empty && is_under_kvbus_etcd)
        return "Its data directory is new. If it was a member before, run 'etcdctl member remove' and "
               "'member add', "
               "empty the directory, and start it with --initial-cluster-state existing";
    if (is_under_kvbus_etcd)
        return "A majority of the members must run, and reach each other at the peer URLs of 'etcdctl member "
               "list'";
    if (disk_is_empty)
        return "Its disk is empty: it votes for nobody who has a log until a leader has sent it one, or "
               "until "
               "it hears all members. If it was a member before, remove it and let it join anew "
               "(RECOVERY.md, Replace a lost or damaged disk)";
    return "A majority of the members must run and hear each other. If several have new addresses, start "
           "each with --new-addresses (MEMBERS.md)";
}

std::string advice_for_old_copy(bool is_under_kvbus_etcd) {
    return std::string(
               "Its data directory lacks entries that it had acknowledged, so it is an older copy. Start it "
               "with its newest directory. If that is lost, ") +
           (is_under_kvbus_etcd
                ? "run 'etcdctl member remove' and 'member add', move the copy aside, and start it with "
                  "--initial-cluster-state existing"
                : "remove the member and let it join anew (RECOVERY.md, Replace a lost or damaged disk)");
}

std::string describe_second_founding(const std::string& name, const std::string& others,
                                     const machine::Machine& machine) {
    return "the cluster was founded twice, or started from old copies: member " + name + " (" +
           std::to_string(machine.key_count()) + " keys at revision " +
           std::to_string(machine.revision().value) + ") has another history than " + others +
           ", and serves nothing while both run. Delete no data directory: each side holds writes that the "
           "other lacks. "
           "Stop the members whose history you do not want, usually those that started with an empty "
           "or old directory, and check that their volumes are mounted (RECOVERY.md, A cluster that was "
           "founded twice)";
}

std::string describe(const std::string& name, const Verifier::Difference& difference) {
    return "the state of member " + name + " differs from the cluster's at log index " +
           std::to_string(difference.index.value) + " (hash " + padded_hex(difference.own) + ", not " +
           padded_hex(difference.agreed) + "); " + std::string(corruption_advice);
}

}  // namespace

HealthMonitor::HealthMonitor(const Config& config, Replica& replica, Disk& disk, Peers& peers,
                             const Members& members, Alarms& alarms,
                             const std::optional<std::string>& corrupt, Instant now)
    : config_(config),
      replica_(replica),
      disk_(disk),
      peers_(peers),
      members_(members),
      alarms_(alarms),
      verifier_(config.self, corrupt ? Verifier::Standing::unproven : Verifier::Standing::good),
      scrubber_(now),
      started_(now) {
    verifier_.applied(replica.applied.index, replica.machine.replica_hash());
    if (!corrupt) return;
    replica.core.abstain(now, true);
    alarms.raise(now, AlarmType::corrupt, *corrupt);
}

Instant HealthMonitor::deadline() const {
    if (!is_damaged_ && replica_.machine.damage()) return at_once;
    return std::min({scrubber_.deadline(), verifier_.deadline(), outage_.deadline(),
                     foreign_peers_.deadline(), other_foundings_.deadline()});
}

// The disk gets no mark, since no damaged record has reached it.
bool HealthMonitor::scrub(Instant now) {
    if (const auto since = verifier_.tie_since()) scrubber_.hurry(*since);
    scrubber_.turn(now, replica_.machine);
    const std::optional<std::string>& damage = replica_.machine.damage();
    if (!damage || std::exchange(is_damaged_, true)) return false;
    alarms_.raise(now, AlarmType::corrupt,
                  "in the memory of member " + config_.name + ", " + *damage +
                      "; it serves nothing until it has started again from its disk. Test the memory of that "
                      "machine");
    replica_.core.abstain(now, true);
    return true;
}

// A corrupt member still votes and acknowledges, as its log is intact, but never serves or saves its state.
bool HealthMonitor::verify(Instant now) {
    Verifier::Leadership leadership;
    if (replica_.leads()) {
        verifier_.set_round_trip(members_.round_trip());
        leadership = {.voters = members_.voters_with_data(),
                      .learners = members_.learners_with_data(),
                      .has_applied_own_term = replica_.applied.term == replica_.role.term,
                      .verified_as_of = scrubber_.verified_as_of()};
    }
    verifier_.turn(now, leadership);
    for (const auto& [to, body] : verifier_.take_messages())
        peers_.send(to, body);
    if (verifier_.standing() == standing_) return false;

    standing_ = verifier_.standing();
    if (verifier_.is_good()) {
        disk_.mark_corrupt(std::nullopt);
        if (!is_damaged_) alarms_.clear(AlarmType::corrupt);
    } else if (standing_ == Verifier::Standing::differs || !alarms_.is_raised(AlarmType::corrupt)) {
        // The second case is a snapshot that replaced the state in the iteration that found the difference.
        const std::string why = describe(config_.name, *verifier_.difference());
        alarms_.raise(now, AlarmType::corrupt, why);
        disk_.mark_corrupt(why);
    } else {
        log_info("member " + config_.name +
                 " has a new state, and serves once that was compared with the others'");
    }
    replica_.core.abstain(now, !alarms_.is_trusted());
    return true;
}

// Removing a member is the operator's decision against that member's history.
void HealthMonitor::on_other_founding(Instant now, const wire::PeerFrame& frame) {
    const NodeId from = frame.header.from;
    if (was_removed(replica_.core.applied_membership(), from)) return;
    if (const Member* member = members_.find(from)) {
        other_foundings_.greeted(now, from, {.name = member->name, .peer_url = member->peer_url});
    } else if (const auto* greeting = std::get_if<wire::Greeting>(&frame.body)) {
        other_foundings_.greeted(now, from, *greeting);
    } else if (!other_foundings_.contains(from)) {
        other_foundings_.greeted(now, from, {.name = "member " + padded_hex(from.value)});
    }
}

std::string HealthMonitor::describe_split(const std::string& others) const {
    if (config_.raft.is_witness)
        return "the cluster was founded twice, or started from old copies: the witness " + config_.name +
               " has served another history than that of " + others + ". " +
               std::string(advice_for_witness_of_other_history);
    const auto is_foreign = [&](NodeId member) { return other_foundings_.contains(member); };
    const bool is_only_witness = std::ranges::any_of(replica_.core.membership().witnesses, is_foreign) &&
                                 std::ranges::none_of(members_.voters_with_data(), is_foreign);
    if (!is_only_witness) return describe_second_founding(config_.name, others, replica_.machine);
    return "the cluster was founded twice, or started from old copies: the witness " + others +
           " has served writes that member " + config_.name + " (" +
           std::to_string(replica_.machine.key_count()) + " keys) lacks, so this member serves nothing. " +
           std::string(advice_for_witness_of_other_history);
}

// A majority stops too: it is usually the side that lost its data, and every further write would be lost.
bool HealthMonitor::check_other_foundings(Instant now) {
    if (!other_foundings_.take_changed(now)) return false;
    const std::string others = other_foundings_.names();
    if (others.empty()) {
        alarms_.clear(AlarmType::split);
    } else {
        alarms_.raise(now, AlarmType::split, describe_split(others));
    }
    alarms_.set_founded_twice(!others.empty());
    replica_.core.abstain(now, !alarms_.is_trusted());
    return true;
}

// A single member has founded its own cluster, perhaps because its settings omit the other members.
void HealthMonitor::check_foreign_peers(Instant now) {
    if (!foreign_peers_.take_changed(now) && !alarms_.is_raised(AlarmType::split)) return;
    if (alarms_.is_founded_twice()) return;
    const std::string others = foreign_peers_.names();
    if (others.empty() || members_.list().size() != 1) return alarms_.clear(AlarmType::split);
    if (!alarms_.is_raised(AlarmType::split))
        began_by_mistake_ =
            !had_data_ && (now - started_ < startup_window || replica_.machine.revision() <= Revision{1});
    alarms_.raise(
        now, AlarmType::split,
        "member " + config_.name +
            " began a cluster of its own, and is taken for a member of another one by " + others +
            ". If it is: stop it, move its data directory aside, and start it with the same "
            "--initial-cluster as they have. If not, as after a forced recovery: stop those members, "
            "or have them remove who was at " +
            config_.peer_url);
}

// A cluster that began by mistake holds no data that a client needs.
std::optional<Error> HealthMonitor::refusal_alone(Instant now) const {
    if (began_by_mistake_ && alarms_.is_raised(AlarmType::split))
        return Error{Code::wrong_cluster, alarms_.message(AlarmType::split)};
    if (had_data_ || now - started_ >= config_.lone_wait || members_.list().size() != 1) return std::nullopt;
    return Error{
        Code::unavailable,
        "the member began a cluster just now, and waits for a moment whether another one takes it for a "
        "member; try again"};
}

void HealthMonitor::log_outage(Instant now, bool disk_is_empty, bool is_old_copy, bool fetches_snapshot) {
    const bool gets_nothing = replica_.role.leader && !replica_.leads() && (disk_is_empty || is_old_copy);
    if (!outage_.is_report_due(now, replica_.role.leader && !gets_nothing)) return;
    if (gets_nothing && fetches_snapshot) return;
    if (alarms_.is_founded_twice()) return log_warn(alarms_.message(AlarmType::split));
    std::string advice = is_old_copy
                             ? advice_for_old_copy(follows_etcd(config_.form))
                             : std::string(advice_in_outage(disk_is_empty, follows_etcd(config_.form)));
    if (config_.raft.is_witness && disk_is_empty) {
        advice = advice_for_blank_witness;
    } else if (!config_.raft.is_witness && !replica_.core.membership().witnesses.empty()) {
        advice = std::string(advice_beside_witness) + advice;
    }
    if (alarms_.is_raised(AlarmType::witness)) advice = "WITNESS: " + alarms_.message(AlarmType::witness);
    const std::string others = foreign_peers_.names();
    const std::string calls =
        others.empty() ? ""
                       : "; it is greeted by " + others +
                             " of another cluster: initial-cluster must be the same "
                             "text on all members, as must initial-witness, and all or none must have "
                             "restored one backup";
    log_warn("member " + config_.name +
             (replica_.role.leader ? " gets nothing from its leader " : " has no leader ") +
             outage_.describe(now, config_.self, members_.list()) + calls + ". " + advice);
}

}  // namespace kvbus::node
