#include "kvd/given_settings.h"

#include <algorithm>

#include "base/log.h"
#include "base/nearest_name.h"
#include "base/overloaded.h"
#include "kvd/keys.h"

namespace kvbus::kvd {
namespace {

constexpr FlagText all_flags[] = {
    {"name", &Flags::name, "This member's name, unique in the cluster"},
    {"data-dir", &Flags::data_dir,
     "Directory for the WAL and snapshots; created if missing (default: NAME.kvbus)"},
    {"listen-client", &Flags::listen_client, "URL to listen on for clients"},
    {"listen-peer", &Flags::listen_peer, "URL to listen on for peers"},
    {"listen-http", &Flags::listen_http,
     "Where the status page, /metrics and /health are served, HOST:PORT (default: off)"},
    {"http-public", &Flags::http_public,
     "With authentication: serve the status page and metrics beyond loopback, to anyone"},
    {"keys", &Flags::keys,
     "This member's key file, from 'kvctl keys' (default: the systemd credential kvd.key, or FILE.key beside "
     "--config FILE.toml)"},
    {"require-keys", &Flags::require_keys, "Refuse to listen beyond loopback without authentication"},
    {"replace-keys", &Flags::replace_keys,
     "Replace the stored credentials with this fingerprint, which kvd logs"},
    {"listen-plain", &Flags::listen_plain,
     "With authentication: an additional unauthenticated client URL, which allows everything except user "
     "management (default: off)"},
    {"socket-dir", &Flags::socket_dir, "Use Unix sockets in this private directory instead of TCP ports"},
    {"audit", &Flags::audit, "Audit level: off, changes (users, credentials, members and denials) or writes"},
    {"audit-file", &Flags::audit_file,
     "Where the audit log is appended (default: the member's log, at level info)"},
    {"advertise-client", &Flags::advertise_client, "Client URL to advertise (default: --listen-client)"},
    {"advertise-peer", &Flags::advertise_peer, "Peer URL to advertise (default: --listen-peer)"},
    {"advertise-etcd", &Flags::advertise_etcd,
     "Where etcd's clients reach this member, URL,… (default: as the section [etcd] of --config "
     "says)"},
    {"serve-etcd", &Flags::serve_etcd,
     "Serve etcd's API in this process, as the section [etcd] of --config says"},
    {"initial-cluster", &Flags::initial_cluster,
     "All members, NAME=URL,…, the same text on each (default: this member alone)"},
    {"join", &Flags::join,
     "At the first start, join a running cluster at these comma-separated client URLs; overrides "
     "--initial-cluster"},
    {"new-addresses", &Flags::new_addresses,
     "New peer URLs, NAME=URL,…, the same on each member, after several members moved while the cluster was "
     "down"},
    {"no-auto-promote", &Flags::no_auto_promote,
     "After joining, stay a learner until 'kvctl member promote'; otherwise the member votes as soon as it "
     "has caught up"},
    {"initial-cluster-token", &Flags::initial_cluster_token,
     "Distinguishes clusters with the same initial members"},
    {"witness", &Flags::witness, "This member is a witness: it votes, but holds no data and serves no keys"},
    {"initial-witness", &Flags::initial_witness,
     "The name of the witness in --initial-cluster, the same on each member (default: none)"},
    {"leader-priority", &Flags::leader_priority,
     "Leadership moves to the member with the highest priority that has been healthy for 15 s; 0 to 1000"},
    {"hold-level", &Flags::hold_level,
     "Do not raise the cluster level above this one, so that an upgrade can be taken back; 0: no hold"},
    {"heartbeat-interval", &Flags::heartbeat_interval, "Time between a leader's heartbeats"},
    {"election-timeout", &Flags::election_timeout, "Minimum time without heartbeats before an election"},
    {"leader-timeout", &Flags::leader_timeout,
     "Shorter election timeout for a leader with steady heartbeats; 0s: off (default: 350ms, or off if "
     "--heartbeat-interval or --election-timeout is changed)"},
    {"request-timeout", &Flags::request_timeout, "Timeout for requests that specify none"},
    {"disk-free-min", &Flags::disk_free_min,
     "Free disk space below which writes that grow the state are rejected"},
    {"memory-budget", &Flags::memory_budget,
     "Memory that the process may take: a size, or a percentage of the host's or cgroup's memory"},
    {"memory-limit", &Flags::memory_limit,
     "Quota for the state, above which writes that grow it are rejected: a size, or a percentage of "
     "--memory-budget; auto: 75%, and less below 384MiB; 0: no limit"},
    {"history-bytes", &Flags::history_bytes,
     "Size limit of the MVCC history, for auto-compaction; auto: a third of --memory-limit, at most 128MiB "
     "(the leader's value applies)"},
    {"history-min-age", &Flags::history_min_age,
     "Younger history is kept beyond an automatic --history-bytes, while memory lasts; auto: 10m with a "
     "section [etcd], else 0s (the leader's value applies)"},
    {"history-revisions", &Flags::history_revisions,
     "Revisions of MVCC history to keep; 0: no limit (the leader's value applies)"},
    {"history-age", &Flags::history_age,
     "Retention time of the MVCC history; 0s: no limit (the leader's value applies)"},
    {"disk-history", &Flags::disk_history,
     "Keep compacted changes on disk, for undo: on, off, or bounds such as 720h,10GiB; auto: on in a new "
     "data directory. The default bounds are 168h, and 2GiB or a tenth of the disk"},
    {"disk-history-skip", &Flags::disk_history_skip,
     "Key prefixes that the history on disk leaves out, A,B,…"},
    {"snapshot-log-bytes", &Flags::snapshot_log_bytes,
     "Log growth that triggers a snapshot and log compaction; 0: never"},
    {"snapshot-log-percent", &Flags::snapshot_log_percent,
     "Minimum log growth for a snapshot, in percent of the last snapshot's size"},
    {"snapshot-log-kept", &Flags::snapshot_log_kept, "Log to retain after compaction, for lagging followers"},
    {"archive-dir", &Flags::archive_dir,
     "Directory of the log archive, for point-in-time recovery (default: off)"},
    {"archive-age", &Flags::archive_age, "How long the archive keeps an entry; 0s: for ever"},
    {"max-request-bytes", &Flags::max_request_bytes,
     "Maximum size of a value, and approximately of a request; up to 10MiB"},
    {"max-txn-ops", &Flags::max_txn_ops, "Maximum comparisons or operations in one list of a transaction"},
    {"io-threads", &Flags::io_threads, "ZeroMQ I/O threads"},
    {"log-level", &Flags::log_level, "debug, info, warn or error"},
    {"log-format", &Flags::log_format, "text, or json for one object a line"},
};

constexpr std::string_view changing_flags[] = {
    "http-public",       "request-timeout", "disk-free-min",      "memory-limit",         "history-bytes",
    "history-revisions", "history-age",     "snapshot-log-bytes", "snapshot-log-percent", "snapshot-log-kept",
    "history-min-age",   "max-txn-ops",     "log-level",          "log-format",           "hold-level",
    "leader-priority"};

Result<void> add_setting(GivenSettings& given, const FlagText& flag, const FileSetting& setting) {
    if (!given.origins.emplace(flag.name, setting.place).second) return {};
    if (!setting.text) return setting.text.error();
    flag.parse_into(given.flags, *setting.text);
    return {};
}

void advertise_first(Flags& flags, const setting::Urls& advertised, const setting::Urls& listen) {
    for (const setting::Urls& urls : {advertised, listen, setting::Urls(std::string(default_etcd_url))})
        if (flags.advertise_etcd.empty()) flags.advertise_etcd = urls;
}

// Without --serve-etcd, the section is for a stand-alone kvetcd to check.
Result<void> add_etcd_section(GivenSettings& given, const Settings& section) {
    given.flags.has_etcd_section = true;
    const bool serves = *given.flags.serve_etcd;
    for (const auto& [key, setting] : section) {
        const FlagText* flag = find_flag(key);
        // A line that was added at the end of the file has come into the section.
        if (flag != nullptr && !flag->is_api_setting())
            return Error{
                Code::invalid_argument,
                setting.place + ": '" + key + "' stands in the section [etcd]; move it above that line"};
        if (!serves || key == "kvbus-endpoints") continue;
        if (flag == nullptr)
            return Error{Code::invalid_argument,
                         setting.place + ": [etcd] has no key '" + key + "'" + suggestion(key, flag_names())};
        if (auto added = add_setting(given, *flag, setting); !added) return added;
    }
    if (!serves)
        advertise_first(given.flags, text_in(section, "advertise-client-urls"),
                        text_in(section, "listen-client-urls"));
    return {};
}

void complete_api(Flags& flags, const std::string& path) {
    flags.has_etcd_section = true;
    advertise_first(flags, flags.api.advertise_client_urls, flags.api.listen_client_urls);
    if (!flags.keys.empty() && flags.api.gateway_key.empty())
        flags.api.gateway_key = etcd::find_gateway_key(path);
}

Result<void> add_file(GivenSettings& given, const std::string& path) {
    const auto file = read_settings_file(path);
    if (!file) return file.error();
    if (file->node.empty() && !file->etcd) log_warn(path + " has no settings in it");
    for (const auto& [key, setting] : file->node) {
        const FlagText* flag = find_flag(key);
        if (flag == nullptr)
            return Error{Code::invalid_argument, setting.place + ": unknown key '" + key +
                                                     "'; keys are the names of kvd's flags" +
                                                     suggestion(key, flag_names())};
        if (flag->is_api_setting())
            return Error{
                Code::invalid_argument,
                setting.place + ": '" + key + "' belongs in the section [etcd]; move it below that line"};
        if (auto added = add_setting(given, *flag, setting); !added) return added;
    }
    return file->etcd ? add_etcd_section(given, *file->etcd) : Result<void>{};
}

// An empty value suggests an unset variable in a script. The node would start alone, or in another directory.
Result<void> check_empty(const GivenSettings& given) {
    const std::pair<std::string, const char*> remedies[] = {
        {"data-dir", "leave it out for NAME.kvbus"},
        {"keys", "name this member's key file, or leave it out"},
        {"initial-cluster",
         given.flags.join.empty() ? "leave it out for a cluster of this member alone" : nullptr}};
    for (const auto& [name, remedy] : remedies) {
        if (remedy != nullptr && given.origins.contains(name) &&
            find_flag(name)->text_in(given.flags).empty())
            return located({Code::invalid_argument, "--" + name + ": is empty; " + remedy}, given.origins);
    }
    return {};
}

}  // namespace

bool FlagText::is_switch() const {
    return is_api_setting() ? holds_alternative<setting::Switch etcd::Flags::*>(get<1>(field))
                            : holds_alternative<setting::Switch Flags::*>(get<0>(field));
}

std::string FlagText::text_in(const Flags& flags) const {
    return visit(Overloaded{[](const std::string& text) { return text; },
                            [](const auto& value) { return value.text(); }},
                 flags);
}

// An empty setting of etcd's API has its default.
void FlagText::parse_into(Flags& flags, const std::string& text) const {
    visit([&]<class T>(T& value) { value = is_api_setting() && text.empty() ? T() : T(text); }, flags);
}

std::span<const FlagText> flag_texts() {
    static const std::vector<FlagText> table = [] {
        std::vector<FlagText> all(std::begin(all_flags), std::end(all_flags));
        for (const etcd::Setting& setting : etcd::setting_table())
            if (!setting.is_flag_only && setting.name != "kvbus-endpoints")
                all.push_back({setting.name.data(), *setting.field, setting.help.data()});
        return all;
    }();
    return table;
}

const FlagText* find_flag(std::string_view name) {
    const auto found = std::ranges::find(flag_texts(), name, &FlagText::name);
    return found == flag_texts().end() ? nullptr : &*found;
}

std::vector<std::string_view> flag_names() {
    std::vector<std::string_view> names;
    for (const FlagText& flag : flag_texts())
        names.emplace_back(flag.name);
    return names;
}

bool changes_while_running(std::string_view name) {
    return std::ranges::count(changing_flags, name) > 0;
}

Result<GivenSettings> with_file(GivenSettings given, const std::string& path) {
    if (const auto added = path.empty() ? Result<void>() : add_file(given, path); !added)
        return Error{added.error().code, "--config: " + added.error().message};
    if (const auto checked = check_empty(given); !checked) return checked.error();
    if (given.flags.keys.empty()) given.flags.keys = find_key_file(path);
    if (*given.flags.serve_etcd) complete_api(given.flags, path);
    return given;
}

Result<Config> check(const GivenSettings& given) {
    auto config = check(given.flags);
    if (!config) return located(config.error(), given.origins);
    return config;
}

}  // namespace kvbus::kvd
