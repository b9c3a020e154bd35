#include "kvd/command_line.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "base/flag_words.h"
#include "base/log.h"
#include "base/nearest_name.h"
#include "base/version.h"
#include "base/write_within.h"
#include "kvd/environment.h"
#include "kvd/etcd_urls.h"
#include "kvd/exit_status.h"
#include "kvd/keys.h"
#include "kvd/settings_file.h"

namespace kvbus::kvd {
namespace {

struct FlagText {
    const char* name;
    std::string Flags::*value;
    const char* help;
    bool is_switch = false;
};

constexpr FlagText flag_texts[] = {
    {"name", &Flags::name, "This node's name, unique in the cluster"},
    {"data-dir", &Flags::data_dir, "Where the log is kept; created if missing (default: NAME.kvbus)"},
    {"listen-client", &Flags::listen_client, "Where clients connect"},
    {"listen-peer", &Flags::listen_peer, "Where other nodes connect"},
    {"listen-http", &Flags::listen_http,
     "Where GET /health and GET /version are answered, HOST:PORT (default: nowhere)"},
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
    {"max-txn-ops", &Flags::max_txn_ops, "Comparisons or operations in one list of a transaction"},
    {"io-threads", &Flags::io_threads, "ZeroMQ I/O threads"},
    {"log-level", &Flags::log_level, "debug, info, warn or error"},
};

std::vector<std::string_view> flag_names() {
    std::vector<std::string_view> names;
    for (const auto& flag : flag_texts)
        names.emplace_back(flag.name);
    return names;
}

// A flag that neither the command line nor the environment gave takes its value from the file.
void read_file(CLI::App& app, const std::string& path, Flags& flags) {
    const auto file = read_settings_file(path);
    if (!file.ok()) throw CLI::ValidationError("--config", file.error().message);
    if (file->node.empty() && !file->etcd) log_warn(path + " has no settings in it");
    for (const auto& [key, value] : file->node) {
        auto* option = app.get_option_no_throw("--" + key);
        if (option == nullptr || std::ranges::count(flag_names(), key) == 0)
            throw CLI::ValidationError("--config", path + ": unknown key '" + key +
                                                       "'; keys are the names of kvd's flags" +
                                                       suggestion(key, flag_names()));
        if (option->count() > 0) continue;
        if (!value.ok()) throw CLI::ValidationError("--config", value.error().message);
        option->add_result(*value);
        option->run_callback();
    }
    if (!file->etcd) return;
    // A line that was added at the end of the file has come into the section.
    for (const auto& [key, value] : *file->etcd) {
        if (std::ranges::count(flag_names(), key) > 0)
            throw CLI::ValidationError(
                "--config", path + ": '" + key + "' stands in the section [etcd]; move it above that line");
    }
    if (flags.advertise_etcd.empty()) flags.advertise_etcd = etcd_urls_in(*file->etcd);
}

// Of the program, or else of one of its commands.
FlagKind kind_of(const CLI::App& app, const std::string& flag) {
    if (const CLI::Option* option = app.get_option_no_throw(flag))
        return option->get_items_expected_min() > 0 ? FlagKind::takes_value : FlagKind::toggle;
    for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; })) {
        if (const FlagKind kind = kind_of(*command, flag); kind != FlagKind::unknown) return kind;
    }
    return FlagKind::unknown;
}

// What the parser could not make sense of, in the words of a person.
std::string explain(const CLI::App& app, const CLI::ParseError& error) {
    for (const CLI::Option* option : app.get_options()) {
        if (option->count() > 1 && option->get_items_expected_min() > 0)
            return option->get_name() + " is given " + std::to_string(option->count()) +
                   " times; give it once, and where it takes several values, with commas between them";
    }
    const auto left = app.remaining(true);
    if (left.empty()) return error.what();
    const std::string& word = left.front();
    const std::string unknown = (word.starts_with('-') ? "unknown flag " : "unknown command ") + word;
    const auto commands = app.get_subcommands();
    if (commands.empty()) return unknown + suggestion(word, flag_names());
    if (kind_of(app, word) != FlagKind::unknown)
        return "'kvd " + commands.front()->get_name() + "' does not take " + word;
    std::vector<std::string_view> names;
    for (const CLI::Option* option : commands.front()->get_options())
        names.insert(names.end(), option->get_lnames().begin(), option->get_lnames().end());
    return unknown + suggestion(word, names);
}

// An unset variable in a script: the node would start alone, or with its data elsewhere.
Result<void> check_empty(const CLI::App& app, const Flags& flags) {
    const auto is_empty = [&](const char* flag, const std::string& value) {
        return value.empty() && app.get_option(flag)->count() > 0;
    };
    if (is_empty("--data-dir", flags.data_dir))
        return Error{Code::invalid_argument, "--data-dir: is empty; leave it out for NAME.kvbus"};
    if (is_empty("--keys", flags.keys))
        return Error{Code::invalid_argument, "--keys: is empty; name this node's key file, or leave it out"};
    if (is_empty("--initial-cluster", flags.initial_cluster) && flags.join.empty())
        return Error{Code::invalid_argument,
                     "--initial-cluster: is empty; leave it out for a cluster of this node alone"};
    return {};
}

// Takes away what only looks like a setting, and returns what looks like none.
Result<std::vector<std::string>> check_environment() {
    std::vector<std::string> environment;
    for (char** variable = environ; *variable != nullptr; ++variable)
        environment.emplace_back(*variable);
    auto names = flag_names();
    names.emplace_back("config");
    for (const std::string_view name : names) {
        const std::string variable = variable_of(name);
        const char* const value = std::getenv(variable.c_str());
        if (value != nullptr && tells_of_a_service(variable, value)) unsetenv(variable.c_str());
    }
    return unknown_variables(environment, names);
}

Exit refuse(const std::string& why) {
    write_within(STDERR_FILENO, journal_priority(LogLevel::error) + ("kvd: " + why) + "; see kvd --help\n",
                 last_words_max);
    return {exit_arguments};
}

}  // namespace

std::variant<CommandLine, Exit> parse_command_line(int argc, const char* const* argv) {
    CommandLine line;
    CLI::App app{
        "kvd: a node of a kvbus cluster, a replicated key-value store. Alone it is a cluster of one.", "kvd"};
    app.set_version_flag("--version", "kvd " KVBUS_VERSION);
    app.footer(
        "Every flag can also be set as KVD_… in the environment (KVD_DATA_DIR; an empty one is as good as "
        "none), "
        "or in the TOML file of --config.\n"
        "Example: kvd --name n1 --data-dir /var/lib/kvbus\n"
        "         kvd dev            (three nodes on this machine, for trying things out)");
    for (const auto& flag : flag_texts) {
        auto& value = line.flags.*flag.value;
        const std::string name = "--" + std::string(flag.name);
        auto* option =
            flag.is_switch ? app.add_flag(name, value, flag.help) : app.add_option(name, value, flag.help);
        option->envname(variable_of(flag.name));
        if (!value.empty() && !flag.is_switch) option->capture_default_str();
    }
    std::string config_path;
    app.add_option("--config", config_path, "TOML file with flags' names as keys")->envname("KVD_CONFIG");
    bool check_only = false;
    app.add_flag("--check-config", check_only, "Check flags and file, say what is wrong, and end");

    auto* dev = app.add_subcommand("dev", "Run a whole local cluster until Ctrl-C");
    dev->add_option("--nodes", line.dev.nodes, "Nodes")->check(CLI::Range(1, 9))->capture_default_str();
    dev->add_option("--base-port", line.dev.base_port, "First port; node i takes BASE+10*i and the next one")
        ->check(CLI::Range(1024, 65000))
        ->capture_default_str();
    dev->add_option("--data-dir", line.dev.data_dir,
                    "Keep the data here (default: temporary, removed at the end)");

    dev->add_flag("--keys", line.dev.has_keys,
                  "With keys and the user root; the files stand beside the data");
    dev->add_flag("--etcd", line.dev.has_etcd, "With a kvetcd for each node, three ports above its first");
    auto* recover = app.add_subcommand("recover", "What 'kvctl cluster recover' runs");
    recover->add_option("--data-dir", line.recover.data_dir, "Of a node of the lost cluster")->required();
    recover->add_option("--bump-revision", line.recover.bump, "Go on from so many revisions later");
    recover->add_option(
        "--into", line.recover.into,
        "New data directory, the beginning of a new cluster (default: only say what is there)");

    auto unknown = check_environment();
    if (!unknown.ok()) return refuse(unknown.error().message);
    line.unknown_variables = std::move(*unknown);
    const bool is_dev = argc > 1 && argv[1] == dev->get_name();  // whose --keys takes no value
    auto words = separate_values({argv + std::min(argc, 1), argv + argc}, [&](const std::string& flag) {
        return kind_of(is_dev && kind_of(*dev, flag) != FlagKind::unknown ? *dev : app, flag);
    });
    if (!words.ok()) return refuse(words.error().message);
    try {
        std::ranges::reverse(*words);  // the parser takes the last one first
        app.parse(std::move(*words));
        if (!config_path.empty()) read_file(app, config_path, line.flags);
    } catch (const CLI::CallForHelp&) {
        std::fputs(app.help().c_str(), stdout);
        return Exit{exit_ok};
    } catch (const CLI::CallForVersion& version) {
        std::puts(version.what());
        return Exit{exit_ok};
    } catch (const CLI::ParseError& error) {
        return refuse(explain(app, error));
    }
    if (const auto checked = check_empty(app, line.flags); !checked.ok())
        return refuse(checked.error().message);
    if (line.flags.keys.empty()) line.flags.keys = find_key_file(config_path);
    if (dev->parsed()) line.task = Task::dev;
    if (recover->parsed()) line.task = Task::recover;
    if (check_only) line.task = Task::check_config;
    return line;
}

}  // namespace kvbus::kvd
