#include "kvd/settings/table.h"

#include <algorithm>
#include <array>

#include "base/overloaded.h"

namespace kvbus::kvd {
namespace {

constexpr SettingRow member_settings[] = {
    {.name = "name",
     .field = &Flags::name,
     .section = Section::member,
     .help = "The member's name, unique in the cluster",
     .range = "1 to 64 letters, digits, '-', '_' and '.'"},
    {.name = "data-dir",
     .field = &Flags::data_dir,
     .section = Section::member,
     .help = "Directory for the WAL and the snapshot; created if missing",
     .range = "a path; ~ and $VARIABLE are refused",
     .derived_default = "NAME.kvbus"},
    {.name = "io-threads",
     .field = &Flags::io_threads,
     .section = Section::member,
     .help = "ZeroMQ's I/O threads. With 2 or more, the client port and the peer port use separate threads",
     .range = "1 to 8"},
    {.name = "log-level",
     .field = &Flags::log_level,
     .section = Section::member,
     .help = "The least severe lines that are logged",
     .range = "debug, info, warn or error",
     .changes_while_running = true},
    {.name = "log-format",
     .field = &Flags::log_format,
     .section = Section::member,
     .help = "The format of the log",
     .range = "text, or json for one object a line",
     .changes_while_running = true},

    {.name = "listen-client",
     .field = &Flags::listen_client,
     .section = Section::addresses,
     .help = "Where native clients connect",
     .range = "a URL with an IP address, an interface name or a wildcard",
     .etcd_name = only_in_kvd},
    {.name = "listen-peer",
     .field = &Flags::listen_peer,
     .section = Section::addresses,
     .help = "Where other members connect",
     .range = "a URL with an IP address, an interface name or a wildcard",
     .etcd_name = "listen-peer-urls"},
    {.name = "listen-http",
     .field = &Flags::listen_http,
     .section = Section::addresses,
     .help = "Where the status page, /metrics and /health are served",
     .range = "HOST:PORT",
     .derived_default = "off"},
    {.name = "advertise-client",
     .field = &Flags::advertise_client,
     .section = Section::addresses,
     .help = "The URL that the cluster gives to native clients; required if listen-client is a wildcard",
     .range = "a URL",
     .derived_default = "listen-client",
     .etcd_name = only_in_kvd},
    {.name = "advertise-peer",
     .field = &Flags::advertise_peer,
     .section = Section::addresses,
     .help = "The URL that other members connect to; required if listen-peer is a wildcard",
     .range = "a URL",
     .derived_default = "listen-peer",
     .etcd_name = "initial-advertise-peer-urls"},
    {.name = "advertise-etcd",
     .field = &Flags::advertise_etcd,
     .section = Section::addresses,
     .help = "Where etcd's clients reach this member",
     .range = "http:// or https:// URLs",
     .derived_default = "from the section [etcd]",
     .etcd_name = "advertise-client-urls"},
    {.name = "serve-etcd",
     .field = &Flags::serve_etcd,
     .section = Section::addresses,
     .help = "Serve etcd's API in this process, with the settings of the section [etcd]",
     .etcd_name = only_in_kvd},
    {.name = "socket-dir",
     .field = &Flags::socket_dir,
     .section = Section::addresses,
     .help = "Use Unix sockets in this private directory instead of TCP ports for native clients",
     .range = "a path"},

    {.name = "keys",
     .field = &Flags::keys,
     .section = Section::security,
     .help = "This member's key file, from 'kvctl keys'. Both ports are then encrypted, and accept only "
             "known credentials",
     .range = "a path",
     .derived_default = "the systemd credential kvd.key, or FILE.key beside FILE.toml",
     .etcd_name = only_in_kvd},
    {.name = "require-keys",
     .field = &Flags::require_keys,
     .section = Section::security,
     .help = "Refuse to listen beyond loopback without a key file, instead of warning",
     .etcd_name = only_in_kvd},
    {.name = "http-public",
     .field = &Flags::http_public,
     .section = Section::security,
     .help = "Serve the status page and metrics beyond loopback even with authentication",
     .changes_while_running = true},
    {.name = "replace-keys",
     .field = &Flags::replace_keys,
     .section = Section::security,
     .help = "Replace the stored credentials of members and root with those of the key file, if they have "
             "this fingerprint",
     .range = "the fingerprint that kvd logs",
     .etcd_name = only_in_kvd},
    {.name = "listen-plain",
     .field = &Flags::listen_plain,
     .section = Section::security,
     .help = "With a key file: an additional client port without authentication, which allows everything "
             "except user management",
     .range = "a URL",
     .derived_default = "off",
     .etcd_name = only_in_kvd},
    {.name = "audit",
     .field = &Flags::audit,
     .section = Section::security,
     .help = "What the audit log records",
     .range = "off, changes (users, credentials, members and denials) or writes"},
    {.name = "audit-file",
     .field = &Flags::audit_file,
     .section = Section::security,
     .help = "Where the audit log is appended",
     .range = "a path",
     .derived_default = "the member's log, at level info"},

    {.name = "initial-cluster",
     .field = &Flags::initial_cluster,
     .section = Section::membership,
     .help = "For the first start: the founders of a new cluster, the same list on each",
     .range = "1 to 64 of NAME=URL, with this member",
     .derived_default = "this member alone"},
    {.name = "initial-cluster-token",
     .field = &Flags::initial_cluster_token,
     .section = Section::membership,
     .help = "Distinguishes clusters that have the same founders"},
    {.name = "join",
     .field = &Flags::join,
     .section = Section::membership,
     .help = "For the first start: join the cluster at these client URLs; overrides initial-cluster",
     .range = "URLs, at least one of another member",
     .etcd_name = "initial-cluster-state"},
    {.name = "no-auto-promote",
     .field = &Flags::no_auto_promote,
     .section = Section::membership,
     .help = "After joining, stay a learner until 'kvctl member promote', instead of voting once caught up"},
    {.name = "witness",
     .field = &Flags::witness,
     .section = Section::membership,
     .help = "This member is a witness: it votes, but holds no data and serves no keys"},
    {.name = "initial-witness",
     .field = &Flags::initial_witness,
     .section = Section::membership,
     .help = "For the first start: the founder that is a witness, the same on each member",
     .range = "a name in initial-cluster"},
    {.name = "leader-priority",
     .field = &Flags::leader_priority,
     .section = Section::membership,
     .help = "Leadership moves to the member with the highest priority that has been healthy for 15 s",
     .range = "0 to 1000",
     .changes_while_running = true},
    {.name = "hold-level",
     .field = &Flags::hold_level,
     .section = Section::membership,
     .help = "Do not raise the cluster level above this one, so that an upgrade can be taken back",
     .range = "a level; 0: no hold",
     .changes_while_running = true},
    {.name = "new-addresses",
     .field = &Flags::new_addresses,
     .section = Section::membership,
     .help = "The peer URLs, the same on each member, after several members have moved while the cluster was "
             "down",
     .range = "1 to 64 of NAME=URL, with this member"},

    {.name = "heartbeat-interval",
     .field = &Flags::heartbeat_interval,
     .section = Section::timing,
     .help = "Time between a leader's heartbeats",
     .range = "5ms to 10s"},
    {.name = "election-timeout",
     .field = &Flags::election_timeout,
     .section = Section::timing,
     .help = "A follower starts an election after one to two times this timeout without a leader",
     .range = "50ms to 100s, and at least 5 heartbeat intervals"},
    {.name = "leader-timeout",
     .field = &Flags::leader_timeout,
     .section = Section::timing,
     .help = "Shorter election timeout for a leader with steady heartbeats",
     .range = "5 heartbeat intervals to election-timeout minus 2 intervals; 0s: off",
     .derived_default = "350ms, or off if heartbeat-interval or election-timeout is changed"},
    {.name = "request-timeout",
     .field = &Flags::request_timeout,
     .section = Section::timing,
     .help = "Timeout for native requests that specify none",
     .range = "1ms to 60s",
     .changes_while_running = true},

    {.name = "disk-free-min",
     .field = &Flags::disk_free_min,
     .section = Section::capacity,
     .help = "Free disk space below which writes that grow the state are rejected",
     .range = "a size; 0: no limit",
     .changes_while_running = true},
    {.name = "memory-budget",
     .field = &Flags::memory_budget,
     .section = Section::capacity,
     .help = "Memory that the process may take",
     .range = "at least 64MiB, or a percentage of the host's or cgroup's memory"},
    {.name = "memory-limit",
     .field = &Flags::memory_limit,
     .section = Section::capacity,
     .help = "Quota for the state, above which writes that grow it are rejected",
     .range = "a size above history-bytes, or a percentage of memory-budget; auto: 75%, and less below "
              "384MiB; 0: no limit",
     .changes_while_running = true},
    {.name = "max-request-bytes",
     .field = &Flags::max_request_bytes,
     .section = Section::capacity,
     .help = "Maximum size of a value; a request may be 64KiB larger",
     .range = "1 to 10MiB"},
    {.name = "max-txn-ops",
     .field = &Flags::max_txn_ops,
     .section = Section::capacity,
     .help = "Maximum number of comparisons or operations in one list of a transaction",
     .range = "1 to 131072",
     .changes_while_running = true},

    {.name = "history-bytes",
     .field = &Flags::history_bytes,
     .section = Section::mvcc_history,
     .help = "Memory for the MVCC history; the leader's value applies",
     .range = "at least 1MiB, or auto",
     .changes_while_running = true},
    {.name = "history-min-age",
     .field = &Flags::history_min_age,
     .section = Section::mvcc_history,
     .help = "Younger history is kept beyond an automatic history-bytes, while memory lasts; the leader's "
             "value applies",
     .range = "a time, or auto",
     .changes_while_running = true},
    {.name = "history-revisions",
     .field = &Flags::history_revisions,
     .section = Section::mvcc_history,
     .help = "Revisions of MVCC history to keep; the leader's value applies",
     .range = "up to 2^40; 0: no limit",
     .changes_while_running = true},
    {.name = "history-age",
     .field = &Flags::history_age,
     .section = Section::mvcc_history,
     .help = "Retention time of the MVCC history; the leader's value applies",
     .range = "a time; 0s: no limit",
     .changes_while_running = true},

    {.name = "disk-history",
     .field = &Flags::disk_history,
     .section = Section::disk_history,
     .help = "Keep compacted changes on disk, for undo. The default bounds are 168h, and 2GiB or a tenth of "
             "the disk",
     .range = "on, off, or bounds such as 720h,10GiB; auto: on in a new data directory"},
    {.name = "disk-history-skip",
     .field = &Flags::disk_history_skip,
     .section = Section::disk_history,
     .help = "Keys that the history on disk leaves out",
     .range = "key prefixes"},

    {.name = "snapshot-log-bytes",
     .field = &Flags::snapshot_log_bytes,
     .section = Section::snapshots,
     .help = "Log growth that triggers a snapshot and log compaction",
     .range = "at least 1MiB; 0: never",
     .changes_while_running = true},
    {.name = "snapshot-log-percent",
     .field = &Flags::snapshot_log_percent,
     .section = Section::snapshots,
     .help = "Minimum log growth for a snapshot, in percent of the last snapshot's size",
     .range = "0 to 1000",
     .changes_while_running = true},
    {.name = "snapshot-log-kept",
     .field = &Flags::snapshot_log_kept,
     .section = Section::snapshots,
     .help = "Log to retain behind a snapshot, for lagging followers",
     .range = "a size",
     .changes_while_running = true},

    {.name = "archive-dir",
     .field = &Flags::archive_dir,
     .section = Section::archive,
     .help = "Directory of the log archive, for point-in-time recovery; created if missing",
     .range = "a path outside data-dir, for this member alone",
     .derived_default = "off"},
    {.name = "archive-age",
     .field = &Flags::archive_age,
     .section = Section::archive,
     .help = "Archived entries are deleted when they are this much older than the newest one",
     .range = "a time; 0s: never"},
};

SettingRow row_of(const etcd::Setting& setting) {
    SettingRow row{.name = setting.name.data(),
                   .field = *setting.field,
                   .section = Section::api,
                   .help = setting.help,
                   .derived_default = setting.derived_default,
                   .api_default = setting.default_value};
    // The local callers of kvbus-etcd need no key files.
    if (setting.name == "gateway-key" || setting.name == "root-key") row.etcd_name = only_in_kvd;
    return row;
}

}  // namespace

bool SettingRow::is_switch() const {
    return is_api_setting() ? holds_alternative<setting::Switch etcd::Flags::*>(get<1>(field))
                            : holds_alternative<setting::Switch Flags::*>(get<0>(field));
}

std::string SettingRow::text_in(const Flags& flags) const {
    return visit(Overloaded{[](const std::string& text) { return text; },
                            [](const auto& value) { return value.text(); }},
                 flags);
}

std::string SettingRow::value_in(const Flags& flags) const {
    const std::string text = text_in(flags);
    return text.empty() ? std::string(api_default) : text;
}

// An empty setting of etcd's API has its default.
void SettingRow::parse_into(Flags& flags, const std::string& text) const {
    visit([&]<class T>(T& value) { value = is_api_setting() && text.empty() ? T() : T(text); }, flags);
}

std::string SettingRow::description() const {
    std::string text(help);
    if (!range.empty()) text.append(". Takes ").append(range);
    const std::string_view usual = derived_default.empty() ? api_default : derived_default;
    if (!usual.empty()) text.append(" (default: ").append(usual).append(")");
    return text;
}

std::span<const SettingRow> setting_table() {
    static const std::vector<SettingRow> table = [] {
        std::vector<SettingRow> all(std::begin(member_settings), std::end(member_settings));
        // The others tell a separate gateway about its member.
        for (const etcd::Setting& setting : etcd::setting_table())
            if (!setting.is_flag_only && setting.name != "kvbus-endpoints") all.push_back(row_of(setting));
        return all;
    }();
    return table;
}

const SettingRow* find_flag(std::string_view name) {
    const auto found = std::ranges::find(setting_table(), name, &SettingRow::name);
    return found == setting_table().end() ? nullptr : &*found;
}

std::vector<std::string_view> flag_names() {
    std::vector<std::string_view> names;
    for (const SettingRow& row : setting_table())
        names.emplace_back(row.name);
    return names;
}

std::string_view title_of(Section section) {
    constexpr std::array titles{"Member",   "Address",  "Security",     "Membership",
                                "Timing",   "Capacity", "MVCC history", "Disk history",
                                "Snapshot", "Archive",  "etcd API"};
    static_assert(titles.size() == static_cast<std::size_t>(Section::api) + 1);
    return titles[static_cast<std::size_t>(section)];
}

}  // namespace kvbus::kvd
