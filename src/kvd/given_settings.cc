#include "kvd/given_settings.h"

#include <algorithm>

#include "base/log.h"
#include "base/nearest_name.h"
#include "config/etcd_urls.h"
#include "config/settings_file.h"
#include "kvd/keys.h"

namespace kvbus::kvd {
namespace {

constexpr FlagText all_flags[] = {
    {"name", &Flags::name, "This node's name, unique in the cluster"},
    {"data-dir", &Flags::data_dir, "Where the log is kept; created if missing (default: NAME.kvbus)"},
    {"listen-client", &Flags::listen_client, "Where clients connect"},
    {"listen-peer", &Flags::listen_peer, "Where other nodes connect"},
    {"listen-http", &Flags::listen_http,
     "Where the status page, /metrics and /health are served, HOST:PORT (default: nowhere)"},
    {"http-public", &Flags::http_public,
     "With keys: show status page and metrics beyond loopback too, to everybody", true},
    {"keys", &Flags::keys,
     "This node's key file, from 'kvctl keys' (default: the systemd credential kvd.key, or FILE.key beside "
     "--config FILE.toml)"},
    {"require-keys", &Flags::require_keys, "Refuse to listen beyond loopback without keys", true},
    {"replace-keys", &Flags::replace_keys,
     "The fingerprint of keys in the cluster's data that the key file is to replace; kvd tells it"},
    {"listen-plain", &Flags::listen_plain,
     "With keys: where clients without a key connect, and may do all but change users (default: nowhere)"},
    {"audit", &Flags::audit,
     "What the audit log has: off; changes (of users, keys and members, and refusals); or also writes"},
    {"audit-file", &Flags::audit_file,
     "Where the audit log is appended (default: the node's log, at level info)"},
    {"advertise-client", &Flags::advertise_client,
     "What clients are told to connect to (default: --listen-client)"},
    {"advertise-peer", &Flags::advertise_peer, "What other nodes connect to (default: --listen-peer)"},
    {"advertise-etcd", &Flags::advertise_etcd,
     "Where etcd's clients reach this node's kvetcd, URL,… (default: as the section [etcd] of --config "
     "says)"},
    {"initial-cluster", &Flags::initial_cluster,
     "All nodes, NAME=URL,…, the same text on each (default: this node alone)"},
    {"join", &Flags::join,
     "Join a running cluster, whatever --initial-cluster says: the client URL of any of its nodes, or of "
     "several, with commas between (for the first start)"},
    {"new-addresses", &Flags::new_addresses,
     "Where the members are now, NAME=URL,…, the same text on each, when several have moved while none ran; "
     "not for the first start"},
    {"no-auto-promote", &Flags::no_auto_promote,
     "Having joined, stay a learner until 'kvctl member promote'; otherwise the node votes as soon as it has "
     "caught up",
     true},
    {"initial-cluster-token", &Flags::initial_cluster_token,
     "Tells clusters apart that have the same members"},
    {"heartbeat-interval", &Flags::heartbeat_interval, "Time between a leader's heartbeats"},
    {"election-timeout", &Flags::election_timeout,
     "Shortest silence of a leader after which others stand for election"},
    {"leader-timeout", &Flags::leader_timeout,
     "Shorter silence after which a leader that has been steady is replaced; 0s: none (default: 350ms, or "
     "none when one of the two above is changed)"},
    {"request-timeout", &Flags::request_timeout, "How long a request may wait when its client does not say"},
    {"disk-free-min", &Flags::disk_free_min, "Free disk space below which writes are refused that may grow"},
    {"memory-limit", &Flags::memory_limit,
     "Memory of the state above which writes are refused that may grow: a size, or a part of what machine or "
     "cgroup gives; 0: no limit"},
    {"history-bytes", &Flags::history_bytes,
     "Memory for the past, above which it is compacted (the leader's counts)"},
    {"history-revisions", &Flags::history_revisions,
     "Revisions of the past to keep; 0: no bound (the leader's counts)"},
    {"history-age", &Flags::history_age, "How long the past is kept; 0s: no bound (the leader's counts)"},
    {"snapshot-log-bytes", &Flags::snapshot_log_bytes,
     "Log since the last snapshot at which one is taken, and the log cut; 0: never"},
    {"snapshot-log-percent", &Flags::snapshot_log_percent,
     "And at the least so many percent of the last snapshot's size"},
    {"snapshot-log-kept", &Flags::snapshot_log_kept,
     "Log to keep behind a snapshot, for nodes that are not far behind"},
    {"archive-dir", &Flags::archive_dir,
     "Where each applied entry is kept, to restore any moment after a backup (default: nowhere)"},
    {"archive-age", &Flags::archive_age, "How long the archive keeps an entry; 0s: for ever"},
    {"max-request-bytes", &Flags::max_request_bytes,
     "Longest value, and about the longest request, that the node takes from a client; up to 10MiB"},
    {"max-txn-ops", &Flags::max_txn_ops, "Comparisons or operations in one list of a transaction"},
    {"io-threads", &Flags::io_threads, "ZeroMQ I/O threads"},
    {"log-level", &Flags::log_level, "debug, info, warn or error"},
    {"log-format", &Flags::log_format, "text, or json for one object a line"},
};

constexpr std::string_view changing_flags[] = {
    "http-public",       "request-timeout", "disk-free-min",      "memory-limit",         "history-bytes",
    "history-revisions", "history-age",     "snapshot-log-bytes", "snapshot-log-percent", "snapshot-log-kept",
    "max-txn-ops",       "log-level",       "log-format"};

const FlagText* find_flag(std::string_view name) {
    const FlagText* found = std::ranges::find(all_flags, name, &FlagText::name);
    return found == std::end(all_flags) ? nullptr : found;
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
        if (!given.origins.emplace(key, setting.place).second) continue;
        if (!setting.text) return setting.text.error();
        given.flags.*flag->value = *setting.text;
    }
    if (!file->etcd) return {};
    // A line that was added at the end of the file has come into the section.
    for (const auto& [key, setting] : *file->etcd) {
        if (find_flag(key) != nullptr)
            return Error{
                Code::invalid_argument,
                setting.place + ": '" + key + "' stands in the section [etcd]; move it above that line"};
    }
    if (given.flags.advertise_etcd.empty()) given.flags.advertise_etcd = etcd_urls_in(*file->etcd);
    return {};
}

// An unset variable in a script: the node would start alone, or with its data elsewhere.
Result<void> check_empty(const GivenSettings& given) {
    const std::pair<std::string, const char*> ways_out[] = {
        {"data-dir", "leave it out for NAME.kvbus"},
        {"keys", "name this node's key file, or leave it out"},
        {"initial-cluster",
         given.flags.join.empty() ? "leave it out for a cluster of this node alone" : nullptr}};
    for (const auto& [name, way_out] : ways_out) {
        if (way_out != nullptr && given.origins.contains(name) &&
            (given.flags.*find_flag(name)->value).empty())
            return located({Code::invalid_argument, "--" + name + ": is empty; " + way_out}, given.origins);
    }
    return {};
}

}  // namespace

std::span<const FlagText> flag_texts() {
    return all_flags;
}

std::vector<std::string_view> flag_names() {
    std::vector<std::string_view> names;
    for (const FlagText& flag : all_flags)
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
    return given;
}

Result<Config> check(const GivenSettings& given) {
    auto config = check(given.flags);
    if (!config) return located(config.error(), given.origins);
    return config;
}

}  // namespace kvbus::kvd
