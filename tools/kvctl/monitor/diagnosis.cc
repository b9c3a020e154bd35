#include "kvctl/monitor/diagnosis.h"

#include <map>
#include <set>

#include "base/disk/plan.h"
#include "client/links/etcd_endpoints.h"
#include "config/setting_values.h"
#include "kvctl/go_duration.h"
#include "kvctl/memory/breakdown.h"
#include "kvctl/monitor/load_report.h"
#include "kvctl/offsite/findings.h"
#include "kvctl/text_forms.h"
#include "wire/archive.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t healthy_sync_us_max = 100'000;
constexpr std::chrono::seconds clock_offset_max{1};
constexpr std::uint64_t startup_grace_ms = 3000;  // A member that has just started may not be connected yet.
constexpr std::uint64_t saturated_permille = 950;
constexpr std::uint64_t healthy_lag_max = 10'000;  // entries: some seconds of a busy cluster

// 1MiB is 1048576, and 1s is 1000ms.
std::string normalized(const std::string& value) {
    if (const auto duration = parse_duration(value)) return std::to_string(to_milliseconds(*duration));
    const auto bytes = parse_bytes(value);
    return bytes ? std::to_string(*bytes) : value;
}

class Diagnosis {
  public:
    explicit Diagnosis(const Survey& survey) : survey_(survey) {
        for (const auto& [member, seen] : survey)
            if (seen && seen->status.header.node == member.id) nodes_.push_back(&*seen);
    }

    std::vector<Finding> run(const AuthState& auth) {
        check_members();
        check_witnesses();
        check_quorum();
        check_duplicates();
        for (const MemberReport* node : nodes_) {
            check_links(node->status);
            check_capacity(node->status);
            check_speed(node->status);
        }
        if (const auto overload = load_report_of(survey_).overload) findings_.push_back(*overload);
        std::ranges::move(offsite::findings_of(survey_), std::back_inserter(findings_));
        check_clocks();
        check_versions();
        check_held_level();
        check_settings();
        check_rotation(auth);
        return std::move(findings_);
    }

  private:
    void add(std::string kind, std::string what, std::string remedy) {
        findings_.push_back({std::move(kind), std::move(what), std::move(remedy)});
    }

    [[nodiscard]] const wire::NodeStatus* status_of(NodeId id) const {
        const auto found =
            std::ranges::find(nodes_, id, [](const MemberReport* node) { return node->status.header.node; });
        return found == nodes_.end() ? nullptr : &(*found)->status;
    }

    // Returns nothing if the node's status lacks that peer.
    static std::optional<bool> hears(const wire::NodeStatus& node, NodeId other) {
        const auto peer = std::ranges::find(node.peers, other, &PeerStatus::id);
        return peer == node.peers.end() ? std::nullopt : std::optional(!peer->is_silent());
    }

    // Returns the leader or, if the leader is unreachable from here, a member that is in contact with it.
    [[nodiscard]] const wire::NodeStatus* informant() const {
        if (const wire::NodeStatus* leader = leader_in(survey_)) return leader;
        for (const MemberReport* node : nodes_) {
            const NodeId leader = node->status.header.leader;
            if (status_of(leader) == nullptr && hears(node->status, leader).value_or(false))
                return &node->status;
        }
        return nullptr;
    }

    [[nodiscard]] bool is_up(const Member& member) const {
        const wire::NodeStatus* leader = informant();
        return (leader != nullptr ? hears(*leader, member.id) : std::nullopt)
            .value_or(status_of(member.id) != nullptr);
    }

    [[nodiscard]] bool is_heard(NodeId member) const {
        return std::ranges::any_of(
            nodes_, [&](const MemberReport* node) { return hears(node->status, member).value_or(false); });
    }

    [[nodiscard]] bool has_alarm(std::string_view type) const {
        return std::ranges::any_of(nodes_, [&](const MemberReport* node) {
            return std::ranges::count(node->status.alarms, type, &Alarm::type) > 0;
        });
    }

    void check_members() {
        for (const auto& [member, seen] : survey_) {
            if (status_of(member.id) != nullptr) continue;
            if (seen) {
                add("wrong-node", "another member than " + member.name + " answers at " + member.client_url,
                    "Give each member an advertised client URL of its own, and see that " + member.name +
                        " has its data directory");
            } else if (seen.error().code == Code::unauthenticated &&
                       client::is_etcd_endpoint(member.client_url)) {
                add("not-examined", member.name + " runs, but was not examined: " + seen.error().message,
                    "Give kvctl the --cacert, --cert and --key of a client, and see that the member's "
                    "certificate lists its address");
            } else {
                add("no-answer", member.name + " does not answer: " + seen.error().message,
                    "Look at its service or pod ('systemctl status kvd' or etcd), and at the firewall. If it "
                    "is gone for good: "
                    "kvctl member replace");
            }
        }
    }

    void check_witnesses() {
        // Members ignore a witness of another history, and it may be the only one that knows the true one.
        if (has_alarm("SPLIT")) return;
        for (const PeerStatus& witness : witnesses_in(survey_)) {
            if (witness.is_silent()) {
                add("no-answer", "no member hears the witness " + witness.name,
                    "Look at its service, and at the firewall. If it is gone for good: kvctl member replace");
            } else if (const std::string complaint = complaint_of(witness.id); !complaint.empty()) {
                add("blank-witness", "the witness " + witness.name + " " + complaint,
                    "A leader restores it once all other voters run. Start them, or remove those that are "
                    "gone; without a leader, see RECOVERY.md");
            } else if (!witness.is_learner) {
                check_record(witness);
            }
            if (!witness.is_learner) check_report(witness);
        }
    }

    void check_record(const PeerStatus& witness) {
        const wire::NodeStatus* leader = leader_in(survey_);
        if (leader == nullptr || leader->witness_lacks_record == 0) return;
        add("witness-record",
            "the witness " + witness.name + " has not stored the record of the leader " + leader->name,
            "Stop no member until it has. That takes a moment after an election; if it lasts, look at the "
            "witness's log");
    }

    // Returns the member that has heard the voting witness last, or null.
    [[nodiscard]] const wire::NodeStatus* nearest_to(NodeId witness) const {
        const wire::NodeStatus* nearest = nullptr;
        std::uint64_t silence_ms = 0;
        for (const MemberReport* node : nodes_) {
            const auto peer = std::ranges::find(node->status.peers, witness, &PeerStatus::id);
            if (peer == node->status.peers.end() || node->status.witness_version.empty()) continue;
            if (nearest != nullptr && peer->silence_ms >= silence_ms) continue;
            nearest = &node->status;
            silence_ms = peer->silence_ms;
        }
        return nearest;
    }

    // A silent witness is examined too, since its last report may say why it is silent.
    void check_report(const PeerStatus& witness) {
        const wire::NodeStatus* informant = nearest_to(witness.id);
        if (informant == nullptr) return;
        const wire::WitnessReport& report = informant->witness_report;
        check_certificate(report.certificate, "the witness " + witness.name, *informant);
        if (report.disk_free_bytes < report.disk_free_min_bytes)
            add("disk-nearly-full",
                "the disk of the witness " + witness.name + " has only " + size_text(report.disk_free_bytes) +
                    " free",
                "Make room there: the witness goes on, but may fail to start again on a full disk");
    }

    // Returns what a witness has told the members about itself, or nothing.
    [[nodiscard]] std::string complaint_of(NodeId witness) const {
        for (const MemberReport* node : nodes_) {
            const auto link = std::ranges::find(node->status.links, witness, &wire::LinkStatus::peer);
            if (link == node->status.links.end() || node->status.uptime_ms < startup_grace_ms) continue;
            for (const Alarm& alarm : link->alarms)
                if (!alarm.message.empty()) return alarm.message;
        }
        return {};
    }

    void check_quorum() {
        std::size_t voters = 0;
        std::size_t up = 0;
        for (const auto& [member, seen] : survey_) {
            voters += member.learner ? 0 : 1;
            up += !member.learner && is_up(member) ? 1 : 0;
        }
        for (const PeerStatus& witness : witnesses_in(survey_)) {
            voters += witness.is_learner ? 0 : 1;
            up += !witness.is_learner && !witness.is_silent() ? 1 : 0;
        }
        const std::string count = std::to_string(up) + " of " + std::to_string(voters) + " voters run";
        if (informant() == nullptr && has_alarm("SPLIT") && !witnesses_in(survey_).empty()) {
            add("no-leader", "no member says that it leads", "The alarm SPLIT says why");
        } else if (informant() == nullptr && has_alarm(wire::witness_alarm) && up > voters / 2) {
            add("no-leader", "no member says that it leads, although " + count,
                "The members that run may lack writes; the alarm WITNESS names the member that has them");
        } else if (informant() == nullptr) {
            add("no-leader", "no member says that it leads; " + count,
                "More than half of them must run and hear each other. If they cannot, see RECOVERY.md");
        } else if (up <= voters / 2 + 1) {
            add("no-margin", count + ": one more failure stops the cluster",
                up < voters ? "Bring the others back before you restart any member"
                            : "Add members, to have three: kvctl keys add, or kvctl member add");
        } else if (voters % 2 == 0) {
            add("even-voters",
                std::to_string(voters) + " voters survive no more failures than " +
                    std::to_string(voters - 1),
                "Add or remove one voter");
        }
    }

    void check_duplicates() {
        std::set<std::string> names;
        for (const MemberReport* node : nodes_)
            for (const PeerStatus& peer : node->status.peers)
                if (peer.runs_twice) names.insert(peer.name);
        for (const std::string& name : names)
            add("copy", name + " runs twice, from a copied data directory; writes can be lost",
                "The logs of the others say where. Stop the copy, empty its data directory, and let it join "
                "under its own name");
    }

    void check_links(const wire::NodeStatus& node) {
        for (const PeerStatus& peer : node.peers) {
            if (node.is_witness(peer.id) && peer.is_silent() && node.uptime_ms >= startup_grace_ms &&
                is_heard(peer.id))
                add("no-link",
                    node.name + " does not hear the witness " + peer.name + ", and could not use its vote",
                    "Check that " + peer.name + " can connect to the advertise-peer of " + node.name +
                        ", and the other way round");
            const wire::NodeStatus* other = status_of(peer.id);
            if (!peer.is_silent() || other == nullptr || other->uptime_ms < startup_grace_ms) continue;
            const std::string remedy =
                "Check that " + peer.name + " can connect to the advertise-peer of " + node.name;
            if (hears(*other, node.header.node).value_or(true)) {
                add("one-way-link",
                    node.name + " hears nothing from " + peer.name + ", which runs and hears it", remedy);
            } else if (node.name < peer.name) {
                add("no-link", node.name + " and " + peer.name + " run, and do not hear each other",
                    remedy + ", and the other way round");
            }
        }
    }

    void check_capacity(const wire::NodeStatus& node) {
        for (const Alarm& alarm : node.alarms)
            add("alarm", node.name + " has the alarm " + alarm.type, alarm.message);
        const auto has = [&](const char* type) {
            return std::ranges::count(node.alarms, type, &Alarm::type) > 0;
        };
        const std::uint64_t space = node.disk_free_bytes + node.disk_bytes + node.disk_history_bytes;
        const std::uint64_t needed = disk_bytes_for(node.memory_bytes, node.disk_free_min_bytes);
        if (!has("NOSPACE") && space < needed)
            add("disk-nearly-full",
                "the disk of " + node.name + " has only " + size_text(node.disk_free_bytes) + " free",
                "Make room for " + size_text(needed - space) +
                    " more, or remove keys and compact: growth stops when the next snapshot would not fit");
        const std::string process = "RSS " + size_text(node.rss_bytes) + ": " + memory_breakdown(node);
        // The history yields to the limit, so it does not bring the node closer to the alarm.
        const std::uint64_t yielding =
            node.level >= machine::level_memory_limits.value ? node.history_bytes : 0;
        if (!has("MEMORY") && node.memory_limit_bytes != 0 &&
            node.memory_bytes > node.memory_limit_bytes / 5 * 4 + yielding)
            add("memory-nearly-full",
                node.name + " uses " + size_text(node.memory_bytes) + " of its " +
                    size_text(node.memory_limit_bytes) + (node.rss_bytes == 0 ? "" : " (" + process + ")"),
                "'kvctl du' shows what fills it. Remove keys and compact, or raise memory-limit and reload "
                "(kvbus-etcd: quota-backend-bytes, and restart)");
        if (node.memory_budget_bytes != 0 && node.memory_limit_bytes != 0 && node.memory_pressure <= 1 &&
            has("MEMORY") && node.memory_bytes > node.memory_limit_bytes / 10 * 9)
            add("memory-pressure",
                node.name + " is short of memory, with a memory-limit of " +
                    size_text(node.memory_limit_bytes) + " (" + process + ")",
                "'kvctl du' shows the data. Remove keys, or raise memory-limit and reload (kvbus-etcd: "
                "quota-backend-bytes, and restart)");
        if (node.memory_pressure > 1)
            add("memory-pressure",
                node.name + " is short of memory, with a budget of " + size_text(node.memory_budget_bytes) +
                    " (" + process + ")",
                "'kvctl du' shows the data, and 'kvctl client list' the clients with unread replies. Remove "
                "keys, or give the member more memory");
        if (node.archive_entries_lost > 0)
            add("archive-gap",
                "the archive of " + node.name + " has lost " + std::to_string(node.archive_entries_lost) +
                    " entries since the member started",
                "Its log says why. Take a backup: moments after that one can be restored again");
        if (std::chrono::milliseconds(node.archive_lag_ms) >= wire::archive_lag_max)
            add("archive-behind",
                "the archive of " + node.name + " is " + std::to_string(node.archive_lag_ms / 1000) +
                    " s behind",
                "Check the disk of its archive-dir, which is slow or hangs");
        if (!node.filesystem_warning.empty())
            add("filesystem", "the data of " + node.name + " is on " + node.filesystem_warning,
                "Move data-dir to ext4 or XFS");
        if (!node.export_warning.empty())
            add("no-export",
                "a stop of " + node.name + " will leave no backup in member/snap/db: " + node.export_warning,
                "Back up with 'etcdctl snapshot save'. Or make room on the disk, or raise export-db-timeout "
                "together with the time that the supervisor allows for a stop");
        check_certificate(node.certificate, node.name, node);
        if (node.state_rebuilds > 0)
            add("damaged-memory",
                node.name + " has found damaged data in its memory, and has loaded its state again",
                "See its log, and test the memory of its machine");
        if (node.is_open_to_network)
            add("open-port", node.name + " has a port that is open to the network without keys",
                "See kvctl keys --help");
    }

    // The clock of `informant` stands for that of the certificate's owner.
    void check_certificate(const wire::CertificateStatus& certificate, const std::string& owner,
                           const wire::NodeStatus& informant) {
        if (certificate.expires_soon == 0) return;
        const auto left =
            std::chrono::seconds{certificate.expiry_s} - std::chrono::milliseconds{informant.time_of_day_ms};
        add("certificate-expiry",
            "a certificate in " + certificate.file + " of " + owner +
                (left.count() > 0
                     ? " expires in " + format_duration(std::chrono::floor<std::chrono::minutes>(left))
                     : " has expired"),
            "Renew it; the member reads the new file by itself");
    }

    void check_speed(const wire::NodeStatus& node) {
        if (node.sync_us > healthy_sync_us_max)
            add("slow-disk",
                "a sync of " + node.name + " takes " + std::to_string(node.sync_us / 1000) + " ms",
                "Look for other writers to its disk ('iostat -x 1'), or move data-dir to a disk of its own");
        if (node.loop_busy_permille >= saturated_permille)
            add("saturated", node.name + " is as busy as it can be",
                "'kvctl client list' shows who asks the most");
        if (node.slows_writes != 0)
            add("catch-up",
                node.name + " slows the writes down, so that " + node.slows_writes_for + " can catch up",
                "If that lasts, its link or its disk is too slow for the load; stopping it ends the "
                "slowdown");
        for (const PeerStatus& peer : node.peers) {
            if (peer.lag > healthy_lag_max && !peer.is_silent())
                add("lag", peer.name + " is " + std::to_string(peer.lag) + " entries behind",
                    "If that does not fall, its disk or its network is too slow for the load");
        }
    }

    // The majority of the clocks, including this machine's, is assumed to be right.
    void check_clocks() {
        std::vector<std::pair<std::chrono::milliseconds, std::string>> clocks{{{}, "this machine"}};
        for (const MemberReport* node : nodes_)
            clocks.emplace_back(node->clock_offset, node->status.name);
        std::ranges::sort(clocks);
        const std::chrono::milliseconds median = clocks[clocks.size() / 2].first;
        for (const auto& [offset, name] : clocks) {
            if (std::chrono::abs(offset - median) <= clock_offset_max) continue;
            add("clock",
                "the clock of " + name + " is " + format_duration(std::chrono::abs(offset - median)) +
                    (offset > median ? " ahead" : " behind"),
                "Run 'timedatectl set-ntp true' there. Consensus does not need it, but logs and the archive "
                "have its time");
        }
    }

    void check_versions() {
        std::map<std::string, std::string> names;
        for (const MemberReport* node : nodes_)
            names[node->status.version] += " " + node->status.name;
        for (const PeerStatus& witness : witnesses_in(survey_))
            if (const wire::NodeStatus* informant = witness.is_learner ? nullptr : nearest_to(witness.id))
                names[informant->witness_version] += " " + witness.name;
        if (names.size() < 2) return;
        std::string what = "the members run different releases:";
        for (const auto& [version, of] : names)
            what.append(what.ends_with(':') ? " " : ", ").append(version).append(" on").append(of);
        add("mixed-versions", what,
            "Finish the upgrade, one member at a time; until then the cluster's level stays");
    }

    void check_held_level() {
        if (nodes_.empty()) return;
        const wire::NodeStatus& node = nodes_.front()->status;
        if (node.held_level != 0 && node.held_level < node.level)
            return add("held-level",
                       "hold-level is " + std::to_string(node.held_level) + ", but the cluster is at level " +
                           std::to_string(node.level) + " already, and cannot go back below that",
                       "Correct or remove the setting; to go back further, restore a backup from before the "
                       "upgrade");
        const auto holds_back = [](const MemberReport* each) {
            return each->status.held_level != 0 && each->status.level < each->status.reads_level;
        };
        if (!std::ranges::all_of(nodes_, holds_back)) return;
        add("held-level",
            "the cluster is held at level " + std::to_string(node.level) + ", and its release supports " +
                std::to_string(node.reads_level),
            "Once you will not go back, remove the setting hold-level from all members");
    }

    void check_settings() {
        for (const std::string name :
             {"max-request-bytes", "max-txn-ops", "history-bytes", "history-revisions", "history-age",
              "heartbeat-interval", "election-timeout"}) {
            std::set<std::string> values;
            std::string what = "the members differ in " + name + ":";
            for (const MemberReport* node : nodes_) {
                const auto setting = std::ranges::find(node->settings, name, &NodeSetting::name);
                if (setting == node->settings.end()) continue;
                values.insert(normalized(setting->value));
                what.append(what.ends_with(':') ? " " : ", ")
                    .append(setting->value)
                    .append(" on ")
                    .append(node->status.name);
            }
            if (values.size() > 1)
                add("settings-differ", what,
                    "Give all members the same value, or behaviour changes with the leader");
        }
    }

    void check_rotation(const AuthState& auth) {
        for (const NodeKeys& node : auth.nodes)
            if (node.keys.size() > 1)
                add("key-rotation",
                    "the key rotation of " + node.name + " is unfinished, so its old key is still valid",
                    "Install its new kvd.key and restart it");
    }

    const Survey& survey_;
    std::vector<const MemberReport*> nodes_;  // the nodes that answered
    std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> diagnose(const Survey& survey, const AuthState& auth) {
    return Diagnosis(survey).run(auth);
}

}  // namespace kvbus::kvctl
