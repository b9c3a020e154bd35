#include "kvbench/options.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <map>

#include <CLI/CLI.hpp>

#include "base/version.h"
#include "kvbench/keys.h"
#include "wire/limits.h"

namespace kvbus::bench {
namespace {

constexpr std::uint32_t connections_max = 4096;
constexpr std::uint64_t keys_max = 1'000'000'000;
constexpr std::uint64_t rate_max = 10'000'000;
constexpr std::size_t prefix_bytes_max = 1024;
constexpr std::uint32_t connection_watchers_max = 8192;
constexpr std::uint64_t steady_rate = 1000;  // of the puts of watch and failover

// The default bounds of an open loop, well below those at which a client refuses calls.
constexpr std::uint64_t open_clients = 4096, open_bytes = 16 << 20;

constexpr const char* workloads_help = R"(Workloads:
  put       overwrite a random key
  get       read a random key, linearizable
  sget      read a random key, serializable
  mixed     get or put
  range     read consecutive keys
  txn       compare a random key and overwrite it
  load      write every key once
  watch     put under a prefix with many watchers; counts the events that arrive
  lock      acquire a lock and release it
  failover  start three nodes, and make their leader fail in each run
            (defaults: --runs 5 --seconds 1 --warmup 0.5)

The keys are k000000000000000 and up, and they stay. watch and lock use temporary keys.

Example: kvbench mixed --rate 20000 --plot mixed.svg)";

const std::map<std::string, Workload> workloads{{"put", Workload::put},     {"get", Workload::get},
                                                {"sget", Workload::sget},   {"load", Workload::load},
                                                {"mixed", Workload::mixed}, {"range", Workload::range},
                                                {"txn", Workload::txn},     {"watch", Workload::watch},
                                                {"lock", Workload::lock},   {"failover", Workload::failover}};
const std::map<std::string, Target> targets{{"leader", Target::leader}, {"all", Target::all}};

int complain(std::string message) {
    std::ranges::replace(message, '\n', ' ');
    std::fprintf(stderr, "kvbench: %s; see kvbench --help\n", message.c_str());
    return exit_bad_arguments;
}

// What the range of a single number cannot say. Nothing when all is well.
std::optional<std::string> contradiction(const Options& options) {
    if (options.connections > options.clients)
        return "--connections " + std::to_string(options.connections) + " is more than --clients " +
               std::to_string(options.clients) + ", so some would stand idle";
    const std::uint32_t connections = std::max<std::uint32_t>(options.connections, 1);
    if (options.clients > connections * std::uint64_t{connection_clients_max})
        return "--clients " + std::to_string(options.clients) + " needs --connections " +
               std::to_string((options.clients - 1) / connection_clients_max + 1) + " or more";
    if (options.watchers > connections * connection_watchers_max)
        return "--watchers " + std::to_string(options.watchers) + " needs --connections " +
               std::to_string((options.watchers - 1) / connection_watchers_max + 1) + " or more";
    if (options.workload == Workload::range && options.range_size > options.keys)
        return "--range-size " + std::to_string(options.range_size) + " is more than --keys " +
               std::to_string(options.keys);
    if (options.workload == Workload::watch && options.value_size < sizeof(Instant))
        return "watch needs --value-size 8 or more, since each value carries the time of its put";
    if (options.locks > options.clients)
        return "--locks " + std::to_string(options.locks) + " is more than --clients " +
               std::to_string(options.clients) + ", so some would stand idle";
    if (options.prefix.size() > prefix_bytes_max)
        return "--prefix has more than " + std::to_string(prefix_bytes_max) + " bytes";
    return std::nullopt;
}

// A flag that would have no effect. The flags of one workload stand in a group of its name.
std::optional<std::string> misplaced_flag(const CLI::App& app, const Options& options) {
    for (const CLI::Option* flag : app.get_options()) {
        const std::string& group = flag->get_group();
        if (flag->count() > 0 && workloads.contains(group) && group != name_of(options.workload))
            return flag->get_name() + " is for the workload " + group;
    }
    if (options.workload == Workload::failover && app.count("--endpoints") + app.count("--target") > 0)
        return "failover kills only nodes that it has started, so it takes no --endpoints and no --target";
    if (options.rate == 0 && app.count("--tick") > 0) return "--tick needs --rate";
    return std::nullopt;
}

void add_seconds(CLI::App& app, const std::string& name, Duration& target, const std::string& help,
                 double least, double most) {
    using Seconds = std::chrono::duration<double>;
    const auto take = [&target, name](double seconds) {
        if (std::isnan(seconds)) throw CLI::ValidationError(name, "nan is not a number of seconds");
        target = std::chrono::round<Duration>(Seconds{seconds});
    };
    app.add_option_function<double>(name, take, help)
        ->check(CLI::Range(least, most))
        ->default_str(CLI::detail::to_string(Seconds{target}.count()));
}

// The flags that are not in Options as they are given.
struct Words {
    std::string workload;
    std::string target;
    std::string endpoints = "tcp://127.0.0.1:4370";
    std::string fault = "kill";
    bool no_preload = false;
    bool has_endpoints_variable = false;
};

void add_common_flags(CLI::App& app, Options& options, Words& words) {
    app.add_option("WORKLOAD", words.workload, "One of the workloads below")
        ->required()
        ->check(CLI::IsMember(workloads).description(""));
    app.add_option("--endpoints", words.endpoints,
                   "Client URLs of any nodes, comma-separated; or KVCTL_ENDPOINTS");
    app.add_option("--key-file", options.key_file,
                   "For a cluster with authentication, as kvctl --keys; or KVCTL_KEYS");
    app.add_option("--target", words.target,
                   "Nodes to load: leader | all (default: all for sget, else leader)")
        ->check(CLI::IsMember(targets).description(""));
    app.add_option("--clients", options.clients,
                   "Operations in flight; with --rate their limit (default: up to 4096)")
        ->check(CLI::Range(1u, connection_clients_max * connections_max));
    app.add_option("--connections", options.connections, "Client objects; 0 is one for each target")
        ->check(CLI::Range(0u, connections_max));
    app.add_option("--rate", options.rate,
                   "Operations per second; 0 is a closed loop (watch, failover: 1000)")
        ->check(CLI::Range(std::uint64_t{0}, rate_max));
    add_seconds(app, "--tick", options.tick, "With --rate, the least seconds between two sends", 0, 1);
    app.add_option("--keys", options.keys, "Keys to choose from")
        ->check(CLI::Range(std::uint64_t{1}, keys_max));
    app.add_option("--prefix", options.prefix, "Text before every key");
    app.add_option("--value-size", options.value_size, "Bytes of a value")
        ->check(CLI::Range(std::uint64_t{0}, std::uint64_t{wire::limits::value_bytes_max}));
    add_seconds(app, "--seconds", options.seconds, "Measured time of a run", 0.1, 86'400);
    add_seconds(app, "--warmup", options.warm_up, "Seconds before the measurement begins", 0, 3600);
    app.add_option("--runs", options.runs, "Measured runs, one line each")->check(CLI::Range(1u, 1000u));
    app.add_flag("--no-preload", words.no_preload, "Assume that the keys exist");
    app.add_flag("--json", options.json, "Print each run as one line of JSON");
    app.add_option("--plot", options.plot, "Draw throughput and latency into this file")
        ->type_name("FILE.svg");
}

void add_workload_flags(CLI::App& app, Options& options, Words& words) {
    app.add_option("--read-percent", options.read_percent, "Share of the gets")
        ->check(CLI::Range(0u, 100u))
        ->group("mixed");
    app.add_option("--range-size", options.range_size, "Keys of one read")
        ->check(CLI::Range(std::uint64_t{1}, keys_max))
        ->group("range");
    app.add_option("--watchers", options.watchers, "Watches of the prefix")
        ->check(CLI::Range(1u, 100'000u))
        ->group("watch");
    app.add_option("--locks", options.locks, "Locks that the clients compete for")
        ->check(CLI::Range(1u, 100'000u))
        ->group("lock");
    app.add_option("--fault", words.fault, "kill (SIGKILL) | stop (SIGSTOP: the leader falls silent)")
        ->check(CLI::IsMember({"kill", "stop"}).description(""))
        ->group("failover");
    app.add_option("--kvd", options.kvd, "Path of the server (default: beside kvbench)")->group("failover");
    app.add_option("--base-port", options.base_port, "The first of six ports on 127.0.0.1")
        ->check(CLI::Range(1024u, 65'530u))
        ->group("failover");
}

// Takes in the words, and sets the defaults that depend on other flags.
Options settle(Options options, const Words& words, const CLI::App& app) {
    const auto absent = [&](const char* flag) { return app.count(flag) == 0; };
    const Workload workload = options.workload = workloads.at(words.workload);
    options.target = words.target.empty() ? (workload == Workload::sget ? Target::all : Target::leader)
                                          : targets.at(words.target);
    const bool are_in_file =
        !options.key_file.empty() && absent("--endpoints") && !words.has_endpoints_variable;
    if (!are_in_file) options.endpoints = CLI::detail::split(words.endpoints, ',');
    options.fault = words.fault == name_of(Fault::kill) ? Fault::kill : Fault::stop;
    options.preload = !words.no_preload && workload != Workload::load && workload != Workload::watch &&
                      workload != Workload::lock;

    if (absent("--rate") && (workload == Workload::watch || workload == Workload::failover))
        options.rate = steady_rate;
    if (absent("--clients") && options.rate > 0 && workload != Workload::lock) {
        const std::uint64_t records = workload == Workload::range ? options.range_size : 1;
        const std::uint64_t bytes = records * (Key{options.prefix}.text().size() + options.value_size);
        options.clients = static_cast<std::uint32_t>(
            std::clamp<std::uint64_t>(open_bytes / bytes, std::max(options.connections, 1u), open_clients));
    }
    if (workload == Workload::failover) {
        if (absent("--runs")) options.runs = 5;
        if (absent("--seconds")) options.seconds = std::chrono::seconds{1};
        if (absent("--warmup")) options.warm_up = std::chrono::milliseconds{500};
    }
    return options;
}

}  // namespace

std::string_view name_of(Workload workload) {
    for (const auto& [name, known] : workloads)
        if (known == workload) return name;
    return "unknown";
}

std::string_view name_of(Fault fault) {
    return fault == Fault::kill ? "kill" : "stop";
}

Plan plan_of(const Options& options) {
    return {.workload = options.workload,
            .clients = options.clients,
            .rate = options.rate,
            .tick = options.tick,
            .prefix = options.prefix,
            .keys = options.keys,
            .value_size = options.value_size,
            .read_percent = options.read_percent,
            .range_size = options.range_size,
            .locks = options.locks};
}

std::variant<Options, int> parse_options(int argc, const char* const* argv) {
    Options options;
    Words words;
    // The parser would count the variable as a given flag, which failover refuses.
    if (const char* endpoints = std::getenv("KVCTL_ENDPOINTS"); endpoints != nullptr && *endpoints != '\0') {
        words.endpoints = endpoints;
        words.has_endpoints_variable = true;
    }
    if (const char* key_file = std::getenv("KVCTL_KEYS")) options.key_file = key_file;

    CLI::App app{
        "Loads a kvbus cluster. In a closed loop, each operation that ends starts the next.\n"
        "With --rate, operations start on a schedule, and latency counts from the scheduled time.",
        "kvbench"};
    app.set_version_flag("--version", "kvbench " KVBUS_VERSION);
    app.footer(workloads_help);
    app.option_defaults()->always_capture_default();
    add_common_flags(app, options, words);
    add_workload_flags(app, options, words);

    try {
        app.parse(argc, argv);
    } catch (const CLI::Success& asked) {
        return app.exit(asked);
    } catch (const CLI::ParseError& error) {
        return complain(error.what());
    }

    options = settle(options, words, app);
    if (const auto reason = misplaced_flag(app, options)) return complain(*reason);
    if (const auto reason = contradiction(options)) return complain(*reason);
    return options;
}

}  // namespace kvbus::bench
