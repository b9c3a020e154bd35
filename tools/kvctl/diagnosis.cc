#include "kvctl/diagnosis.h"

#include <map>
#include <set>

#include "kvctl/go_duration.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t healthy_sync_us_max = 100'000;
constexpr std::chrono::seconds clock_offset_max{1};
constexpr std::uint64_t healthy_lag_max = 10'000;  // entries: some seconds of a busy cluster

class Diagnosis {
  public:
    explicit Diagnosis(const Survey& survey) : survey_(survey) {
        for (const auto& [member, seen] : survey)
            if (seen && seen->status.header.node == member.id) nodes_.push_back(&*seen);
    }

    std::vector<Finding> run() {
        look_at_members();
        look_at_quorum();
        look_for_copies();
        for (const Seen* node : nodes_) {
            look_at_links(node->status);
            look_at_room(node->status);
            look_at_speed(node->status);
        }
        look_at_clocks();
        look_at_versions();
        return std::move(findings_);
    }

  private:
    void add(std::string kind, std::string what, std::string way_out) {
        findings_.push_back({std::move(kind), std::move(what), std::move(way_out)});
    }

    [[nodiscard]] const EndpointStatus* status_of(NodeId id) const {
        const auto found =
            std::ranges::find(nodes_, id, [](const Seen* node) { return node->status.header.node; });
        return found == nodes_.end() ? nullptr : &(*found)->status;
    }

    // Nothing when the node does not say.
    static std::optional<bool> hears(const EndpointStatus& node, NodeId other) {
        const auto peer = std::ranges::find(node.peers, other, &PeerStatus::id);
        return peer == node.peers.end() ? std::nullopt : std::optional(!peer->is_silent());
    }

    [[nodiscard]] bool is_up(const Member& member) const {
        const EndpointStatus* leader = leader_in(survey_);
        return (leader != nullptr ? hears(*leader, member.id) : std::nullopt)
            .value_or(status_of(member.id) != nullptr);
    }

    void look_at_members() {
        for (const auto& [member, seen] : survey_) {
            if (status_of(member.id) != nullptr) continue;
            if (seen) {
                add("wrong-node", "another node than " + member.name + " answers at " + member.client_url,
                    "Give each node an advertise-client of its own, and see that " + member.name +
                        " has its data directory");
            } else {
                add("no-answer", member.name + " does not answer: " + seen.error().message,
                    "Look at 'systemctl status kvd' there, and at the firewall. If it is gone for good: "
                    "kvctl member replace");
            }
        }
    }

    void look_at_quorum() {
        std::size_t voters = 0;
        std::size_t up = 0;
        for (const auto& [member, seen] : survey_) {
            voters += member.learner ? 0 : 1;
            up += !member.learner && is_up(member) ? 1 : 0;
        }
        const std::string count = std::to_string(up) + " of " + std::to_string(voters) + " voters run";
        if (leader_in(survey_) == nullptr) {
            add("no-leader", "no member says that it leads; " + count,
                "More than half of them must run and hear each other. If they cannot: 'Most nodes are lost' "
                "in README.md");
        } else if (up <= voters / 2 + 1) {
            add("no-margin", count + ": one more failure stops the cluster",
                up < voters ? "Bring the others back before you restart any node"
                            : "Add members, to have three: kvctl keys add");
        }
    }

    void look_for_copies() {
        std::set<std::string> names;
        for (const Seen* node : nodes_)
            for (const PeerStatus& peer : node->status.peers)
                if (peer.runs_twice) names.insert(peer.name);
        for (const std::string& name : names)
            add("copy", name + " runs twice, from a copied data directory; writes can be lost",
                "The logs of the others say where. Stop the copy, empty its data directory, and let it join "
                "under its own name");
    }

    void look_at_links(const EndpointStatus& node) {
        for (const PeerStatus& peer : node.peers) {
            const EndpointStatus* other = status_of(peer.id);
            if (!peer.is_silent() || other == nullptr || other->uptime_ms < 3000) continue;
            const std::string way_out =
                "Check that " + peer.name + " can connect to the advertise-peer of " + node.name;
            if (hears(*other, node.header.node).value_or(true)) {
                add("one-way-link",
                    node.name + " hears nothing from " + peer.name + ", which runs and hears it", way_out);
            } else if (node.name < peer.name) {
                add("no-link", node.name + " and " + peer.name + " run, and do not hear each other",
                    way_out + ", and the other way round");
            }
        }
    }

    void look_at_room(const EndpointStatus& node) {
        for (const Alarm& alarm : node.alarms)
            add("alarm", node.name + " has the alarm " + alarm.type, alarm.message);
        const auto has = [&](const char* type) {
            return std::ranges::count(node.alarms, type, &Alarm::type) > 0;
        };
        // A snapshot is written beside the last one.
        if (!has("NOSPACE") &&
            node.disk_free_bytes < 4 * node.disk_free_min_bytes + 2 * (node.bytes + node.history_bytes))
            add("disk-nearly-full",
                "the disk of " + node.name + " has only " + size_text(node.disk_free_bytes) + " free",
                "Make room there: a snapshot needs as much as the data, and writes stop at disk-free-min");
        if (!has("MEMORY") && node.memory_limit_bytes != 0 &&
            node.memory_bytes > node.memory_limit_bytes / 5 * 4)
            add("memory-nearly-full",
                node.name + " uses " + size_text(node.memory_bytes) + " of its " +
                    size_text(node.memory_limit_bytes),
                "'kvctl du' shows what fills it. Remove keys and compact, or raise memory-limit and reload");
        if (node.archive_entries_lost > 0)
            add("archive-gap",
                "the archive of " + node.name + " has lost " + std::to_string(node.archive_entries_lost) +
                    " entries since the node started",
                "Its log says why. Take a backup: moments after that one can be restored again");
        if (node.is_open_to_network)
            add("open-port", node.name + " has a port that is open to the network without keys",
                "See kvctl keys --help");
    }

    void look_at_speed(const EndpointStatus& node) {
        if (node.sync_us > healthy_sync_us_max)
            add("slow-disk",
                "a sync of " + node.name + " takes " + std::to_string(node.sync_us / 1000) + " ms",
                "Look for other writers to its disk ('iostat -x 1'), or move data-dir to a disk of its own");
        if (node.loop_busy_permille >= 950)
            add("saturated", node.name + " is as busy as it can be",
                "'kvctl client list' shows who asks the most");
        for (const PeerStatus& peer : node.peers) {
            if (peer.lag > healthy_lag_max && !peer.is_silent())
                add("lag", peer.name + " is " + std::to_string(peer.lag) + " entries behind",
                    "If that does not fall, its disk or its network is too slow for the load");
        }
    }

    // Most clocks are taken to be right. This machine's is one of them.
    void look_at_clocks() {
        std::vector<std::pair<std::chrono::milliseconds, std::string>> clocks{{{}, "this machine"}};
        for (const Seen* node : nodes_)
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

    void look_at_versions() {
        std::map<std::string, std::string> names;
        for (const Seen* node : nodes_)
            names[node->status.version] += " " + node->status.name;
        if (names.size() < 2) return;
        std::string what = "the members run different releases:";
        for (const auto& [version, of] : names)
            what.append(what.ends_with(':') ? " " : ", ").append(version).append(" on").append(of);
        add("mixed-versions", what,
            "Finish the upgrade, one node at a time; until then the cluster's level stays");
    }

    const Survey& survey_;
    std::vector<const Seen*> nodes_;  // that answered
    std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> diagnose(const Survey& survey) {
    return Diagnosis(survey).run();
}

}  // namespace kvbus::kvctl
