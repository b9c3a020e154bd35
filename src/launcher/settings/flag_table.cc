#include "launcher/settings/flag_table.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "kvd/settings/table.h"
#include "launcher/directory/etcd_wal.h"

namespace kvbus::launcher {
namespace {

constexpr bool protective = true, ordinary = false;

// clang-format off
std::vector<FlagGroup> listed_groups() {
  using enum Type;
  return {
    {Effect::mapped, ordinary, {{"config-file"}},
     "a YAML file, which replaces all other flags and variables"},
    {Effect::mapped, ordinary, {{"name", text, default_name}},
     "a member keeps its first name, except with force-new-cluster"},
    {Effect::mapped, ordinary, {{"data-dir"}},
     "the data is in the subdirectory member"},
    {Effect::mapped, ordinary, {{"listen-client-urls", text, "http://localhost:2379"}, {"advertise-client-urls"}, {"listen-metrics-urls"}, 
      {"listen-peer-urls", text, default_peer_url}},
     "http, https, unix and unixs URLs; a port has one scheme"},
    {Effect::mapped, ordinary, {{"listen-client-http-urls"}},
     "further client URLs; each one serves both gRPC and JSON"},
    {Effect::mapped, ordinary, {{"initial-advertise-peer-urls"}, {"initial-cluster"}, {"initial-cluster-state", text, "new"},
      {"initial-cluster-token", text, "etcd-cluster"}},
     "for the first start. The state 'migration' founds a cluster as 'new' does, but keeps the client ports closed until a live migration has finished"},
    {Effect::mapped, ordinary, {{"force-new-cluster", boolean}},
     "the cluster gets a new id, and the former data stays in member/kvbus.former"},
    {Effect::mapped, ordinary, {{"force-new-cluster-bump-amount", number}},
     "as in OpenShift's etcd: with force-new-cluster, the revision rises by so much, and all earlier ones count as compacted"},
    {Effect::mapped, ordinary, {{"heartbeat-interval", milliseconds}, {"election-timeout", milliseconds, "1000"}},
     "as in etcd. If neither is given, a leader that falls silent is replaced after 350 ms"},
    {Effect::mapped, ordinary, {{"watch-progress-notify-interval", duration}, {"strict-reconfig-check", boolean},
      {"enable-grpc-gateway", boolean}},
     "as in etcd"},
    {Effect::mapped, ordinary, {{"max-request-bytes", size}, {"max-txn-ops", number}, {"max-concurrent-streams", number},
      {"max-learners", number}},
     "a value beyond the limit of kvbus, such as 10 MiB for a request, is lowered with a warning"},
    {Effect::mapped, ordinary, {{"quota-backend-bytes", size}},
     "limits the state in memory; the default and maximum is memory-limit, normally 75 % of the machine's or container's memory"},
    {Effect::mapped, ordinary, {{"auto-compaction-mode", text, "periodic"}, {"auto-compaction-retention", text, "0"}},
     "history is also compacted near the quota, or without a quota at 2 GiB"},
    {Effect::mapped, ordinary, {{"log-level", text, "info"}, {"log-format", text, "console"}, {"log-outputs", text, "default"}, {"logger"}},
     "the format is console (plain text, the default) or json. The logger zap writes JSON with etcd's fields level, ts and msg"},
    // Kubernetes kills a pod after 30 s.
    {Effect::mapped, ordinary, {{"export-db-timeout", duration, "20s"}},
     "only in kvbus: how long a stop may spend on writing member/snap/db; 0 turns all exports off"},
    {Effect::mapped, protective, {{"auth-token", text, "simple", {"simple"}}, {"auth-token-ttl", number}},
     "tokens have the given lifetime, and are valid at every member, but are no JWTs. By default, and at the latest, they expire 12 hours after their last use. With an empty auth-token, or jwt without priv-key, no password logs in"},
    {Effect::mapped, protective, {{"cert-file"}, {"key-file"}, {"trusted-ca-file"}, {"client-cert-auth", boolean},
      {"client-crl-file"}, {"client-cert-allowed-hostname"}, {"auto-tls", boolean}, {"cipher-suites"}, {"tls-min-version"},
      {"tls-max-version"}},
     "as in etcd"},
    {Effect::mapped, protective, {{"peer-cert-file"}, {"peer-key-file"}, {"peer-client-cert-file"}, {"peer-client-key-file"},
      {"peer-trusted-ca-file"}, {"peer-client-cert-auth", boolean}, {"peer-crl-file"}, {"peer-cert-allowed-cn"},
      {"peer-cert-allowed-hostname"}, {"peer-skip-client-san-verification", boolean}, {"peer-auto-tls", boolean}},
     "as in etcd"},
    {Effect::mapped, protective, {{"ca-file"}, {"peer-ca-file"}},
     "etcd has dropped them; they are accepted beside trusted-ca-file and peer-trusted-ca-file"},

    {Effect::none, ordinary, {{"snapshot-count", number}, {"snapshot-catchup-entries", number}, {"max-snapshots", number},
      {"max-wals", number}},
     "kvbus snapshots and trims its log by size"},
    {Effect::none, ordinary, {{"backend-bbolt-freelist-type"}, {"backend-batch-interval", duration},
      {"backend-batch-limit", number}, {"bootstrap-defrag-threshold-megabytes", number}, {"compaction-batch-limit", number},
      {"compaction-sleep-interval", duration}, {"txn-mode-write-with-shared-buffer", boolean},
      {"stop-grpc-service-on-defrag", boolean}, {"memory-mlock", boolean}},
     "kvbus does not run on bbolt"},
    {Effect::none, ordinary, {{"initial-corrupt-check", boolean}, {"corrupt-check-time", duration},
      {"compact-hash-check-enabled", boolean}, {"compact-hash-check-time", duration}},
     "members check their data at each start and in the background, and compare their hashes every second"},
    {Effect::none, ordinary, {{"pre-vote", boolean}, {"initial-election-tick-advance", boolean},
      {"enable-lease-checkpoint", boolean}, {"enable-lease-checkpoint-persist", boolean}, {"feature-gates"}},
     "kvbus always uses pre-vote, campaigns early after a restart, stores the deadlines of leases, and has no feature gates"},
    {Effect::none, ordinary, {{"grpc-keepalive-min-time", duration}, {"grpc-keepalive-interval", duration},
      {"grpc-keepalive-timeout", duration}, {"raft-read-timeout", duration}, {"raft-write-timeout", duration},
      {"socket-reuse-port", boolean}, {"socket-reuse-address", boolean}},
     "TCP keep-alives detect dead connections, and a restart can always reuse its ports"},
    {Effect::none, ordinary, {{"wal-dir"}, {"unsafe-no-fsync", boolean}},
     "the WAL is in the data directory, which belongs on the fast disk, and is always synced"},
    {Effect::none, ordinary, {{"enable-v2", boolean}, {"enable-v2v3"}, {"cors"}},
     "only the v3 API is served, and not to web pages"},
    {Effect::none, ordinary, {{"self-signed-cert-validity", number}},
     "self-signed certificates are new at each start, and never stored"},
    {Effect::none, ordinary, {{"enable-log-rotation", boolean}, {"log-rotation-config-json"}},
     "log files are not rotated; use logrotate with copytruncate"},
    {Effect::none, ordinary, {{"discovery"}, {"discovery-srv"}, {"discovery-endpoints"}},
     "there is no discovery, so a first start refuses these; list the members in initial-cluster"},
    {Effect::none, ordinary, {{"client-cert-file"}, {"client-key-file"}},
     "etcd uses them to connect to itself, which kvbus does not do"},
    {Effect::none, ordinary, {{"metrics"}, {"debug", boolean}, {"log-output"}, {"log-package-levels"}, {"enable-pprof", boolean},
      {"warning-apply-duration", duration}, {"warning-unary-request-duration", duration}, {"enable-distributed-tracing", boolean},
      {"distributed-tracing-address"}, {"distributed-tracing-service-name"}, {"distributed-tracing-instance-id"},
      {"distributed-tracing-sampling-rate", number}},
     "the metrics always include latency histograms; there is no profiler and no tracing"},
    {Effect::none, ordinary, {{"v2-deprecation"}, {"downgrade-check-time", duration}, {"wait-cluster-ready-timeout", duration},
      {"proxy-failure-wait", number}, {"proxy-refresh-interval", number}, {"proxy-dial-timeout", number},
      {"proxy-write-timeout", number}, {"proxy-read-timeout", number}, {"discovery-fallback"}, {"discovery-proxy"},
      {"discovery-srv-name"}, {"discovery-token"}, {"discovery-dial-timeout", duration}, {"discovery-request-timeout", duration},
      {"discovery-keepalive-time", duration}, {"discovery-keepalive-timeout", duration}, {"discovery-insecure-transport", boolean},
      {"discovery-insecure-skip-tls-verify", boolean}, {"discovery-cert"}, {"discovery-key"}, {"discovery-cacert"},
      {"discovery-user"}, {"discovery-password"}},
     "options of features that kvbus lacks"},

    {Effect::refused, protective, {{"bcrypt-cost", number, "", {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10"}}},
     "passwords are hashed with Argon2id at a fixed cost, which stands for a cost of up to 10; remove the setting"},
    {Effect::refused, protective, {{"host-whitelist", text, "", {"*"}}},
     "the Host header is not checked; remove the setting, and use https"},
    {Effect::refused, ordinary, {{"proxy", text, "", {"off"}}},
     "there is no v2 proxy, and an empty store would take its place; use etcd's gateway or grpc-proxy"},
  };
}
// clang-format on

// Adds the rows of the member's table that are no flags of etcd.
std::vector<FlagGroup> with_own_settings(std::vector<FlagGroup> table) {
    FlagGroup own{.effect = Effect::mapped,
                  .is_protective = ordinary,
                  .flags = {},
                  .note =
                      "kvbus's own settings. Their variables begin with KVBUS_, and a config-file does not "
                      "replace them",
                  .is_kvbus_only = true};
    FlagGroup refused{.effect = Effect::refused,
                      .is_protective = ordinary,
                      .flags = {},
                      .note =
                          "these are the ports and key files of kvd; a member uses etcd's flags for URLs and "
                          "certificates instead",
                      .is_kvbus_only = true};
    for (const kvd::SettingRow& row : kvd::setting_table()) {
        const auto has_row = [&](const FlagGroup& group) {
            return std::ranges::count(group.flags, row.name, &Flag::name) > 0;
        };
        if (std::ranges::any_of(table, has_row)) continue;
        (row.etcd_name ? refused : own)
            .flags.push_back({row.name, row.is_switch() ? Type::boolean : Type::text});
    }
    table.insert(std::ranges::find(table, Effect::none, &FlagGroup::effect), own);
    table.push_back(refused);
    return table;
}

std::string wrapped(std::string_view text, std::string_view indent) {
    constexpr std::size_t width = 100;
    std::string lines, line;
    std::istringstream words{std::string(text)};
    for (std::string word; words >> word;) {
        if (!line.empty() && indent.size() + line.size() + word.size() >= width) {
            lines.append(indent).append(line).append("\n");
            line.clear();
        }
        line.append(line.empty() ? "" : " ").append(word);
    }
    return lines.append(indent).append(line).append("\n");
}

std::string group_help(const FlagGroup& group) {
    std::string names;
    for (const Flag& flag : group.flags) {
        names.append(names.empty() ? "--" : ", --").append(flag.name);
        if (!flag.default_text.empty()) names.append("=").append(flag.default_text);
    }
    return wrapped(names, "  ") + wrapped(group.note, "      ");
}

std::string own_flags_help(const FlagGroup& group) {
    std::string help = "\n" + wrapped("The following flags are " + std::string(group.note) + ".", "");
    std::optional<kvd::Section> section;
    for (const Flag& flag : group.flags) {
        const kvd::SettingRow& row = *kvd::find_flag(flag.name);
        if (std::exchange(section, row.section) != row.section)
            help.append("\n").append(kvd::title_of(row.section)).append(" flags:\n");
        const std::string usual = row.is_switch() ? "" : row.text_in({});
        help.append("  --").append(flag.name).append(usual.empty() ? "" : "=").append(usual).append("\n");
        help += wrapped(row.description(), "      ");
    }
    return help;
}

}  // namespace

std::span<const FlagGroup> flag_groups() {
    static const std::vector<FlagGroup> all = with_own_settings(listed_groups());
    return all;
}

std::vector<std::string_view> flag_names() {
    std::vector<std::string_view> names;
    for (const FlagGroup& group : flag_groups())
        for (const Flag& flag : group.flags)
            names.push_back(flag.name);
    return names;
}

std::optional<Flag> find_flag(std::string_view name) {
    constexpr std::string_view experimental = "experimental-";
    if (name.starts_with(experimental)) name.remove_prefix(experimental.size());
    for (const FlagGroup& group : flag_groups())
        for (const Flag& flag : group.flags)
            if (flag.name == name)
                return Flag{flag.name, flag.type, flag.default_text, flag.harmless_values, &group};
    return std::nullopt;
}

std::string_view name_of(Effect effect) {
    constexpr std::string_view names[] = {"mapped", "no effect", "refused"};
    return names[static_cast<std::size_t>(effect)];
}

std::string flags_help() {
    constexpr std::string_view headings[] = {"Mapped flags:", "Flags without effect:", "Refused flags:"};
    std::string help, own_help;
    std::optional<Effect> section;
    for (const FlagGroup& group : flag_groups()) {
        if (group.is_kvbus_only && group.effect == Effect::mapped) {
            own_help = own_flags_help(group);
            continue;
        }
        if (section != group.effect)
            help.append("\n").append(headings[static_cast<std::size_t>(group.effect)]).append("\n");
        section = group.effect;
        help += group_help(group);
    }
    return help + own_help;
}

}  // namespace kvbus::launcher
