#include "kvd/config.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include <net/if.h>

#include "base/hash.h"
#include "bus/url.h"
#include "kvd/api/api_settings.h"
#include "kvd/keys.h"
#include "kvd/witness/witness_settings.h"
#include "process/machine_memory.h"
#include "wire/limits.h"
#include "wire/members.h"
#include "wire/tcp_url.h"

namespace kvbus::kvd {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t memory_budget_min = 64 << 20;
constexpr std::uint64_t priority_max = 1000;
constexpr std::uint64_t history_bytes_min = 1 << 20;
constexpr std::uint64_t snapshot_log_bytes_min = 1 << 20;

Error bad(std::string_view flag, std::string_view value, std::string_view wanted) {
    if (value.ends_with('\r')) {
        return {Code::invalid_argument, "--" + std::string(flag) +
                                            ": its value ends in a carriage return; save the script or file "
                                            "that sets it with Unix line ends"};
    }
    return {Code::invalid_argument,
            "--" + std::string(flag) + ": '" + std::string(value) + "' is not " + std::string(wanted)};
}

bool is_reachable_url(std::string_view text) {
    const auto url = wire::tcp_url_of(text);
    return url && wire::is_reachable(*url);
}

std::uint64_t id_from(std::string_view text) {
    return std::max<std::uint64_t>(1, hash_bytes(text));
}

constexpr std::string_view url_form = "a URL of the form tcp://HOST:PORT";

bool is_valid_name(const Flags& flags, std::string_view name) {
    return flags.form == MemberForm::kvbus_etcd ? wire::is_etcd_member_name(name)
                                                : wire::is_member_name(name);
}

// Sorted by name.
Result<std::vector<Member>> check_members(const Flags& flags, std::string_view flag,
                                          const setting::Members& given) {
    if (given.is_malformed()) return bad(flag, given.error(), "NAME=tcp://HOST:PORT");
    std::vector<Member> members = *given;
    for (const Member& member : members)
        if (!is_valid_name(flags, member.name) || !is_reachable_url(member.peer_url))
            return bad(flag, member.name + "=" + member.peer_url, "NAME=tcp://HOST:PORT");
    std::ranges::sort(members, {}, &Member::name);
    const std::string_view hidden_scheme = follows_etcd(flags.form) ? "tcp://" : "";
    for (std::size_t i = 0; i < members.size(); ++i) {
        for (std::size_t j = 0; j < i; ++j) {
            if (members[i].name == members[j].name) return bad(flag, members[i].name, "named once");
            if (members[i].peer_url == members[j].peer_url)
                return bad(flag, members[i].peer_url.substr(hidden_scheme.size()),
                           "the address of one member only");
        }
    }
    if (members.size() > wire::limits::members_max)
        return bad(flag, std::to_string(members.size()) + " members", "within the limit of 64");
    return members;
}

// One address cannot be listened on twice, nor can all addresses beside one of them.
bool collide(const wire::TcpUrl& one, const wire::TcpUrl& other) {
    return one.port == other.port &&
           (one.host == other.host || !wire::is_reachable(one) || !wire::is_reachable(other));
}

// ZeroMQ listens on addresses and on network interfaces, and looks up no names.
Result<wire::TcpUrl> listen_url(std::string_view flag, const std::string& text) {
    const auto url = wire::tcp_url_of(text);
    if (!url) return bad(flag, text, url_form);
    if (url->host == "*" || bus::socket_address(*url) || if_nametoindex(url->host.c_str()) != 0) return *url;
    return Error{Code::io,  // the interface may come up later
                 "--" + std::string(flag) + ": this machine has no network interface '" + url->host +
                     "'; name an IP address, or * for all"};
}

// Each address is parsed here and only here, all by wire::tcp_url_of().
Result<void> check_listening(const Flags& flags, Config& config) {
    const auto client = listen_url("listen-client", flags.listen_client);
    if (!client) return client.error();
    const auto peer = listen_url("listen-peer", flags.listen_peer);
    if (!peer) return peer.error();
    if (collide(*client, *peer))
        return bad("listen-peer", flags.listen_peer, "free: --listen-client takes that port");
    config.listen_client = *client;
    config.listen_peer = *peer;
    if (flags.listen_http.empty()) return {};
    auto http = wire::tcp_url_of("tcp://" + flags.listen_http);
    if (!http)
        return bad("listen-http", flags.listen_http, "HOST:PORT, such as 127.0.0.1:4372 or [::1]:4372");
    if (http->host == "localhost") http->host = "127.0.0.1";  // so that collide() sees it
    if (collide(*http, *client))
        return bad("listen-http", flags.listen_http, "free: --listen-client takes that port");
    if (collide(*http, *peer))
        return bad("listen-http", flags.listen_http, "free: --listen-peer takes that port");
    config.listen_http = http;
    return {};
}

Result<void> check_plain_port(const Flags& flags, Config& config) {
    if (flags.listen_plain.empty()) return {};
    const auto plain = listen_url("listen-plain", flags.listen_plain);
    if (!plain) return plain.error();
    if (collide(*plain, config.listen_client) || collide(*plain, config.listen_peer))
        return bad("listen-plain", flags.listen_plain,
                   "free: give --listen-client and --listen-peer other ports");
    config.listen_plain = *plain;
    return {};
}

Result<void> check_security(const Flags& flags, Config& config) {
    if (auto plain = check_plain_port(flags, config); !plain) return plain;
    if (auto sockets = check_socket_dir(flags, config); !sockets) return sockets;
    config.replaced_keys = flags.replace_keys;
    constexpr std::string_view levels[] = {"off", "changes", "writes"};
    const auto* level = std::ranges::find(levels, flags.audit);
    if (level == std::end(levels)) return bad("audit", flags.audit, "one of off, changes, writes");
    config.audit = static_cast<AuditLevel>(level - levels);
    config.audit_file = flags.audit_file;
    config.is_http_public = config.is_http_public || (flags.keys.empty() && config.form == MemberForm::kvd) ||
                            (config.listen_http && wire::is_loopback(*config.listen_http));
    return check_keys(flags, config);
}

// The URL that others connect to. It stays as it was written, since the cluster's id is derived from the
// text.
Result<std::string> advertised(std::string_view flag, const std::string& given,
                               const std::string& listen_text, const wire::TcpUrl& listen) {
    if (given.empty() && wire::is_reachable(listen)) return listen_text;
    if (given.empty()) {
        return Error{Code::invalid_argument, "--" + std::string(flag) +
                                                 ": needed, since this member listens on every address (" +
                                                 listen_text + ")"};
    }
    const auto url = wire::tcp_url_of(given);
    if (!url) return bad(flag, given, url_form);
    if (!wire::is_reachable(*url)) return bad(flag, given, "an address that others can connect to");
    return given;
}

Result<void> check_advertised_etcd(const setting::Urls& urls, Config& config) {
    const auto invalid = [](const std::string& why) {
        return Error{Code::invalid_argument, "--advertise-etcd, or the URLs of [etcd]: " + why};
    };
    if (urls.is_malformed() && !urls.empty()) return invalid(urls.error());
    for (const EtcdUrl& url : *urls)
        if (!wire::is_reachable(url.address))
            return invalid("clients cannot connect to " + text_of(url) +
                           "; name this machine's address in advertise-client-urls");
    config.advertise_etcd = text_of(*urls);
    if (config.advertise_etcd.size() <= wire::limits::etcd_urls_bytes_max) return {};
    return invalid("they take more than 1 KiB; name fewer");
}

// An operator who has tuned the other two times gets exactly those.
Result<void> check_timing(const Flags& flags, Config& config) {
    if (config.election_timeout < 5 * config.heartbeat_interval)
        return bad("election-timeout", flags.election_timeout.text(),
                   "at least five heartbeat intervals (" + flags.heartbeat_interval.text() + " each)");
    if (flags.leader_timeout.empty()) {
        const bool is_tuned = config.heartbeat_interval != raft::Config{}.heartbeat_interval ||
                              config.election_timeout != raft::Config{}.election_timeout_min;
        config.leader_timeout = is_tuned ? Duration{} : leader_timeout_default;
        return {};
    }
    const Duration low = 5 * config.heartbeat_interval;
    const Duration high = config.election_timeout - 2 * config.heartbeat_interval;
    if (!flags.leader_timeout.is_within(0s, 0s) && !flags.leader_timeout.is_within(low, high))
        return bad("leader-timeout", flags.leader_timeout.text(),
                   "a time from five heartbeat intervals (" + duration_text(low) +
                       ") to two below --election-timeout (" + duration_text(high) + "), or 0s for none");
    config.leader_timeout = *flags.leader_timeout;
    return {};
}

// Takes the settings that depend on no other, and reports the first wrong one.
Result<void> check_values(const Flags& flags, Config& config) {
    Result<void> result;
    const auto take = [&](const char* flag, const auto& given, std::string_view wanted, bool fits = true) {
        if (result.ok() && (given.is_malformed() || !fits)) result = bad(flag, given.text(), wanted);
        return *given;
    };
    const auto number = [&](const char* flag, const setting::Number& given, std::uint64_t low,
                            std::uint64_t high) {
        return take(flag, given, "a number from " + std::to_string(low) + " to " + std::to_string(high),
                    given.is_within(low, high));
    };
    const auto time = [&](const char* flag, const setting::Time& given, Duration low, Duration high,
                          Duration usual) {
        return take(flag, given,
                    "a time from " + duration_text(low) + " to " + duration_text(high) + ", such as " +
                        duration_text(usual),
                    given.is_within(low, high));
    };
    config.requires_keys = take("require-keys", flags.require_keys, "true or false");
    config.is_http_public = take("http-public", flags.http_public, "true or false");
    config.stays_learner = take("no-auto-promote", flags.no_auto_promote, "true or false");
    config.is_witness = take("witness", flags.witness, "true or false");
    take("serve-etcd", flags.serve_etcd, "true or false");
    config.heartbeat_interval = time("heartbeat-interval", flags.heartbeat_interval, 5ms, 10s, 50ms);
    config.election_timeout = time("election-timeout", flags.election_timeout, 50ms, 100s, 500ms);
    config.request_timeout = time("request-timeout", flags.request_timeout, 1ms, 60s, 5s);
    config.disk_free_bytes_min = take("disk-free-min", flags.disk_free_min, "a size such as 64MiB");
    config.snapshots.log_bytes_min = take("snapshot-log-bytes", flags.snapshot_log_bytes,
                                          "a size of at least 1MiB, such as 64MiB, or 0 for no snapshots",
                                          !flags.snapshot_log_bytes.is_within(1, snapshot_log_bytes_min - 1));
    config.snapshots.log_percent = number("snapshot-log-percent", flags.snapshot_log_percent, 0, 1000);
    config.snapshots.log_bytes_kept =
        take("snapshot-log-kept", flags.snapshot_log_kept, "a size such as 16MiB");
    config.request_bytes_max = take("max-request-bytes", flags.max_request_bytes,
                                    "a size from 1 to " + bytes_text(wire::limits::request_bytes_max),
                                    flags.max_request_bytes.is_within(1, wire::limits::request_bytes_max));
    config.history.revisions_max = number("history-revisions", flags.history_revisions, 0, 1ULL << 40);
    config.history.age_max =
        take("history-age", flags.history_age, "a time such as 90s or 24h, or 0s for no bound");
    config.txn_operations_max =
        number("max-txn-ops", flags.max_txn_ops, 1, wire::limits::txn_operations_setting_max);
    config.held_level.value = number("hold-level", flags.hold_level, 0, machine::level_newest.value);
    config.leader_priority = number("leader-priority", flags.leader_priority, 0, priority_max);
    if (!flags.io_threads.empty())
        config.io_threads = static_cast<int>(number("io-threads", flags.io_threads, 1, 8));
    config.archive_age = take("archive-age", flags.archive_age, "a time such as 192h, or 0s for no bound");
    config.log_level = take("log-level", flags.log_level, "one of debug, info, warn, error");
    config.log_format = take("log-format", flags.log_format, "text or json");
    return result;
}

Result<void> check_memory(const Flags& flags, Config& config) {
    const auto host = machine_memory();
    const auto given = parse_memory_limit(flags.memory_budget, host);
    const bool is_default = flags.memory_budget == Flags{}.memory_budget;
    if (!given.ok() || (!is_default && *given < memory_budget_min))
        return bad("memory-budget", flags.memory_budget,
                   given.ok()
                       ? "at least 64MiB"
                       : "a whole number with KiB, MiB or GiB, such as 2GiB, or 1% to 100% of the memory");
    const std::uint64_t total = is_default ? host.value_or(0) : std::min(*given, host.value_or(*given));
    const auto limit = flags.memory_limit == "auto" ? Result<std::uint64_t>(node::default_quota(total))
                                                    : parse_memory_limit(flags.memory_limit, total);
    if (!limit.ok() || (*limit > 0 && *limit <= history_bytes_min && !flags.memory_limit.ends_with('%')))
        return bad(
            "memory-limit", flags.memory_limit,
            "auto, a size above 1MiB such as 2GiB, a part of the memory such as 75%, or 0 for no limit");
    if (!is_default && (*limit == 0 || *limit >= total))
        return bad(
            "memory-limit", flags.memory_limit,
            "a limit below --memory-budget (" + flags.memory_budget + "), of which it is a part; or auto");
    config.memory_limit_bytes = within_etcd_quota(flags, *limit, config.warnings);
    config.memory = node::divide_memory(total, config.memory_limit_bytes, config.request_bytes_max);
    if (total < *given)
        config.warnings.push_back("--memory-budget is more than the host or cgroup has; the budget is " +
                                  std::to_string(total >> 20) + " MiB");
    if (total != 0 && config.memory_limit_bytes > config.memory.ceiling)
        config.warnings.emplace_back(
            "--memory-limit leaves no memory for buffers, and the member may run out of memory before the "
            "state reaches that limit; lower it, or set it to auto");
    return {};
}

Result<std::uint64_t> check_history_bytes(const Flags& flags, std::uint64_t memory_limit) {
    constexpr std::uint64_t usual = machine::HistoryLimits{}.bytes_max;
    if (flags.history_bytes == "auto" && flags.form == MemberForm::kvbus_etcd)
        return etcd_history_bytes(flags, memory_limit);
    if (flags.history_bytes == "auto") return memory_limit == 0 ? usual : std::min(memory_limit / 3, usual);
    const auto bytes = parse_bytes(flags.history_bytes);
    if (!bytes.ok() || *bytes < history_bytes_min)
        return bad("history-bytes", flags.history_bytes, "a size of at least 1MiB, such as 128MiB, or auto");
    // A limit that follows the machine may be lower: the history then yields to it.
    const bool is_fixed = flags.memory_limit != "auto" && !flags.memory_limit.ends_with('%');
    if (is_fixed && memory_limit > 0 && memory_limit <= *bytes)
        return bad("memory-limit", flags.memory_limit,
                   "above --history-bytes (" + flags.history_bytes +
                       "), which is part of it: give more, or keep less of the past");
    return *bytes;
}

Result<void> check_history(const Flags& flags, Config& config) {
    const auto bytes = check_history_bytes(flags, config.memory_limit_bytes);
    if (!bytes.ok()) return bytes.error();
    if (config.memory_limit_bytes > 0 && config.memory_limit_bytes <= *bytes)
        config.warnings.push_back("--history-bytes is not below --memory-limit (" +
                                  std::to_string(config.memory_limit_bytes >> 20) +
                                  " MiB here), so the history is compacted before it has that size");
    config.history.bytes_max = *bytes;

    // Kubernetes compacts by itself, and relies on five minutes of history.
    const std::string usual_age_min = flags.has_etcd_section && flags.form == MemberForm::kvd ? "10m" : "0s";
    const auto age_min =
        parse_duration(flags.history_min_age == "auto" ? usual_age_min : flags.history_min_age);
    if (!age_min.ok())
        return bad("history-min-age", flags.history_min_age, "a time such as 10m, 0s for none, or auto");
    if (flags.history_bytes == "auto") config.history_age_min = *age_min;
    return {};
}

Result<void> check_archive(const Flags& flags, Config& config) {
    if (flags.archive_dir.empty()) return {};
    config.archive_dir = flags.archive_dir;
    std::error_code unknown;
    const auto from_data =
        std::filesystem::relative(std::filesystem::absolute(config.archive_dir, unknown),
                                  std::filesystem::absolute(config.data_dir, unknown), unknown);
    if (!from_data.empty() && *from_data.begin() != "..")
        return bad("archive-dir", flags.archive_dir,
                   "outside of --data-dir, which a restore replaces; try /var/lib/kvbus-archive");
    return check_directory("archive-dir", flags.archive_dir);
}

// The identity follows from what all nodes are started with, so that nobody has to hand out numbers.
Result<void> derive_identity(const Flags& flags, Config& config) {
    std::string canonical = flags.initial_cluster_token;
    for (const auto& member : config.members)
        canonical += "\n" + member.name + "=" + member.peer_url;
    const Result<std::string> witness = founding_witness_in(flags, config);
    if (!witness) return witness.error();
    const auto with_witness = [founders = canonical](const std::string& name) {
        return name.empty() ? founders : founders + "\nwitness " + name;
    };
    // initial-witness counts only at the first start, so a directory may have any of these.
    for (std::size_t i = 0; i <= config.members.size(); ++i) {
        const std::string other = with_witness(i < config.members.size() ? config.members[i].name : "");
        config.possible_identities.push_back(
            {ClusterId{id_from(other)}, NodeId{id_from(other + "\n" + config.name)}, config.name});
    }
    canonical = with_witness(*witness);
    config.cluster = ClusterId{id_from(canonical)};
    for (auto& member : config.members) {
        member.id = NodeId{id_from(canonical + "\n" + member.name)};
        if (member.name == *witness) config.founding_witness = member.id;
        if (member.name != config.name) continue;
        config.self = member.id;
        member.client_url = config.advertise_client;
        if (member.peer_url != config.advertise_peer)
            return Error{Code::invalid_argument,
                         "--initial-cluster: has " + member.name + " at " + member.peer_url +
                             ", but its --advertise-peer (by default its --listen-peer) is " +
                             config.advertise_peer +
                             ". If the member has moved, leave out --initial-cluster: it is for the first "
                             "start. If others have "
                             "moved, too, name them with --new-addresses"};
    }
    if (!config.self)
        return Error{Code::invalid_argument,
                     "--initial-cluster: does not name this member, '" + config.name + "' (--name)"};
    return {};
}

Result<void> check_join(const Flags& flags, Config& config) {
    // As in etcd, the founders that kvbus-etcd names count only for an empty data directory.
    config.is_founder = !flags.initial_cluster.empty() && flags.join.empty() && !follows_etcd(config.form);
    if (flags.join.empty()) return {};
    for (const std::string& part : *flags.join) {
        if (!is_reachable_url(part))
            return bad("join", part, "the client URL of a member that runs, tcp://HOST:PORT");
        // The same list may be given to all nodes.
        if (part != config.advertise_client) config.join.emplace_back(part);
    }
    if (config.join.empty())
        return bad("join", flags.join.text(), "another member's: it is this one's --advertise-client");
    return {};
}

}  // namespace

std::string duration_text(Duration duration) {
    const auto ms = to_milliseconds(duration);
    return ms % 1000 == 0 ? std::to_string(ms / 1000) + "s" : std::to_string(ms) + "ms";
}

std::string bytes_text(std::uint64_t bytes) {
    return bytes % (1 << 20) == 0 ? std::to_string(bytes >> 20) + "MiB" : std::to_string(bytes);
}

Result<std::uint64_t> parse_memory_limit(const std::string& text,
                                         std::optional<std::uint64_t> machine_memory) {
    const auto percent = leading_number<std::uint64_t>(text);
    if (!percent || percent->second != "%") return parse_bytes(text);
    if (percent->first < 1 || percent->first > 100)
        return Error{Code::invalid_argument, "'" + text + "' is not a part from 1% to 100%"};
    return machine_memory.value_or(0) / 100 * percent->first;
}

Result<void> check_directory(const std::string& flag, const std::string& path) {
    std::error_code ignored;
    if (std::filesystem::is_directory(path, ignored)) return {};
    if (path.starts_with('~') || path.starts_with('$'))
        return bad(flag, path,
                   "a path: kvd expands neither ~ nor variables; write it out, such as /var/lib/kvbus");
    if (path.find_first_of("\r\n") != path.npos) return bad(flag, path, "a path: it has a line end in it");
    return {};
}

Result<void> check_budget(const Flags& flags, Config& config) {
    if (auto memory = check_memory(flags, config); !memory.ok()) return memory;
    return check_history(flags, config);
}

Result<Config> check(const Flags& flags) {
    Config config;
    config.form =
        flags.form == MemberForm::kvd && !flags.socket_dir.empty() ? MemberForm::socket_dir : flags.form;
    if (!is_valid_name(flags, flags.name))
        return bad("name", flags.name, "a name of 1 to 64 letters, digits, '-', '_' and '.'");
    config.name = flags.name;
    if (auto checked = check_directory("data-dir", flags.data_dir); !checked.ok()) return checked.error();
    config.data_dir = flags.data_dir.empty() ? flags.name + ".kvbus" : flags.data_dir;
    if (auto checked = check_listening(flags, config); !checked.ok()) return checked.error();

    if (auto checked = check_values(flags, config); !checked.ok()) return checked.error();
    if (auto checked = check_security(flags, config); !checked.ok()) return checked.error();
    auto client_url = advertised("advertise-client",
                                 follows_etcd(config.form) ? flags.advertise_peer : flags.advertise_client,
                                 flags.listen_client, config.listen_client);
    if (!client_url.ok()) return client_url.error();
    config.advertise_client = *client_url;
    auto peer_url = advertised("advertise-peer", flags.advertise_peer, flags.listen_peer, config.listen_peer);
    if (!peer_url.ok()) return peer_url.error();
    config.advertise_peer = *peer_url;
    config.advertised_peer = flags.advertised_peer;
    config.token_lifetime = flags.token_lifetime;
    if (auto checked = check_advertised_etcd(flags.advertise_etcd, config); !checked) return checked.error();

    const setting::Members alone{{Member{{}, flags.name, config.advertise_peer}}, ""};
    const bool names_founders = !flags.initial_cluster.empty() && flags.join.empty();
    auto members = check_members(flags, "initial-cluster", names_founders ? flags.initial_cluster : alone);
    if (!members.ok()) return members.error();
    config.members = std::move(*members);
    if (auto derived = derive_identity(flags, config); !derived.ok()) return derived.error();
    if (!flags.new_addresses.empty()) {
        auto moved = check_members(flags, "new-addresses", flags.new_addresses);
        if (!moved.ok()) return moved.error();
        config.moved = std::move(*moved);
        const auto self = std::ranges::find(config.moved, config.name, &Member::name);
        if (self == config.moved.end() || self->peer_url != config.advertise_peer) {
            return bad("new-addresses", flags.new_addresses.text(),
                       "the addresses of all members, with " + config.name + "=" + config.advertise_peer +
                           ", which is this member's --advertise-peer (by default its --listen-peer)");
        }
    }
    if (auto joined = check_join(flags, config); !joined.ok()) return joined.error();
    if (auto timing = check_timing(flags, config); !timing.ok()) return timing.error();
    if (auto budget = check_budget(flags, config); !budget.ok()) return budget.error();
    if (auto archive = check_archive(flags, config); !archive.ok()) return archive.error();
    auto disk_history = parse_disk_history(flags.disk_history, flags.disk_history_skip);
    if (!disk_history.ok()) return disk_history.error();
    config.disk_history = std::move(*disk_history);
    if (auto api = check_api(flags, config); !api.ok()) return api.error();
    if (auto witness = check_witness(config); !witness.ok()) return witness.error();
    return config;
}

}  // namespace kvbus::kvd
