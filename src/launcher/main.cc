// kvbus-etcd: starts as etcd does, and runs a member.
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <set>

#include <fcntl.h>
#include <sys/prctl.h>

#include "base/descriptor.h"
#include "base/invalid_input.h"
#include "base/log.h"
#include "base/standard_files.h"
#include "base/version.h"
#include "base/write_within.h"
#include "config/setting_values.h"
#include "etcd/version.h"
#include "http/listener.h"
#include "kvd/api/api_settings.h"
#include "kvd/audit_log.h"
#include "kvd/exit_status.h"
#include "kvd/huge_pages.h"
#include "kvd/running/rebuild.h"
#include "kvd/server.h"
#include "launcher/directory/data_directory.h"
#include "launcher/etcd_host.h"
#include "launcher/peers/peer_network.h"
#include "launcher/plan.h"
#include "process/signals.h"

namespace {

using namespace kvbus;
using namespace kvbus::launcher;

// The exit codes are those of etcd.
constexpr int exit_error = 1, exit_usage = 2;

constexpr const char* introduction =
    "kvbus-etcd: runs a kvbus member from etcd's flags, ETCD_* variables or YAML file.\n"
    "Usage: kvbus-etcd [FLAG...]\n\n"
    "The flags are those of etcd 3.5 and 3.6, with or without the prefix experimental-.\n"
    "A value after a flag is its default.\n"
    "Example: kvbus-etcd --name m1 --data-dir /var/lib/etcd\n";

int fail(const Error& error, int status = exit_error) {
    const bool is_zap = log_format() == LogFormat::zap;
    if (is_zap) log_error(error.message);
    finish_log();
    if (!is_zap)
        write_within(STDERR_FILENO,
                     journal_priority(LogLevel::error) + ("kvbus-etcd: " + error.message) + "\n",
                     last_words_max);
    return status;
}

Result<void> redirect_log(const EtcdSettings& settings) {
    const std::string list = settings.text("log-outputs");
    std::set<std::string> outputs;
    for (const std::string_view item : list_items(list))
        outputs.emplace(item.empty() || item == "default" || item == "systemd/journal" ? "stderr" : item);
    bool is_stderr_taken = outputs.erase("stderr") > 0;
    for (const std::string& output : outputs) {
        Descriptor target(output == "stdout" ? dup(STDOUT_FILENO)
                                             : open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND,
                                                    S_IRUSR | S_IWUSR | S_IRGRP));
        if (!target || (!is_stderr_taken && dup2(target.fd(), STDERR_FILENO) < 0))
            return settings.error("log-outputs", system_failure("write to " + output).message);
        if (std::exchange(is_stderr_taken, true)) copy_log_to(target.release());
    }
    return {};
}

void begin_log(const EtcdSettings& settings, const Plan& plan) {
    set_log_level(*plan.member.flags.log_level);
    set_log_format(*plan.member.flags.log_format);
    log_info("kvbus-etcd " KVBUS_VERSION " starts member " + plan.name);
    for (const std::string& note : notes_on_ignored_flags(settings))
        log_info(note);
    for (const auto* warnings : {&settings.warnings, &plan.warnings})
        for (const std::string& warning : *warnings)
            log_warn(warning);
}

// etcd's settings win over kvd's variables and file, even where they have their default.
void warn_of_overridden(const kvd::GivenSettings& given) {
    const Result<kvd::CommandLine> native = kvd::command_line_with({});
    if (!native) return;
    for (const auto& [name, origin] : native->settings.origins) {
        const kvd::SettingRow* flag = kvd::find_flag(name);
        if (!given.origins.contains(name)) continue;
        if (const std::string value = flag->text_in(given.flags);
            value != flag->text_in(native->settings.flags))
            log_warn(std::string(origin).append(" has no effect: ").append(name).append(" is " + value) +
                     " by the flags of kvbus-etcd or their defaults; set it there");
    }
}

Result<kvd::CommandLine> member_settings(kvd::GivenSettings given, const DataDirectory& directory,
                                         const wire::SocketDirectory& sockets) {
    given.flags.data_dir = directory.node_dir();
    given.origins["data-dir"] = flag_origin;
    if (given.flags.socket_dir.empty()) given.flags.socket_dir = sockets.path;
    warn_of_overridden(given);
    return kvd::command_line_with(std::move(given));
}

// A mistake in etcd's own settings ends a first start as it does in etcd.
int status_of_refusal(kvd::Flags flags, const DataDirectory& directory) {
    flags.api = {};
    return !directory.has_started_before() && kvd::check(flags) ? exit_error : kvd::exit_configuration;
}

Result<void> check_ports(const kvd::Config& config) {
    const etcd::Options& api = *config.api;
    for (const auto& [urls, flag] :
         {std::pair{&api.listen, "listen-client-urls"}, {&api.listen_metrics, "listen-metrics-urls"}})
        for (const EtcdUrl& url : *urls)
            if (Result<void> usable = http::Listener::try_bind(url.address, flag); !usable) return usable;
    return config.listen_http ? http::Listener::try_bind(*config.listen_http, "listen-http") : Result<void>{};
}

// After a takeover etcd no longer starts on the directory, so the likely failures come first.
// Returns the audit file, which must stay open until the node has opened it too: it may be a pipe.
Result<Descriptor> check_takeover(const kvd::Config& config) {
    Result<void> usable = check_ports(config);
    if (usable) usable = kvd::check_archive_dir(config);
    return usable ? kvd::AuditLog::open_file(config.audit_file) : usable.error();
}

// The plan cannot tell: a KVD_ variable or kvd's file may make the member a witness.
Result<void> check_witness(const kvd::Config& config, const Plan& plan, const DirectoryState& directory) {
    if (config.is_witness &&
        (directory.is_restored || (directory.has_started_before && plan.forces_new_cluster)))
        return invalid_input(
            "--witness: a witness holds no data, and takes neither a backup, etcd's directory nor "
            "force-new-cluster; start it with an empty data directory");
    return {};
}

// The node's first start fixes the cluster's members, so it must not happen under settings that are refused.
int run_member(const EtcdSettings& settings, const Plan& plan, DataDirectory& directory,
               const DirectoryState& state, char* const* argv) {
    const Signals blocked_in_all_threads{SIGTERM, SIGINT, SIGHUP};
    std::optional<ExitOnSignal> while_preparing(std::in_place);
    const Result<wire::SocketDirectory> sockets = directory.claim(plan.member.flags.socket_dir.empty());
    if (!sockets) return fail(sockets.error());
    const Result<kvd::CommandLine> line = member_settings(plan.member, directory, *sockets);
    if (!line) return fail(line.error(), kvd::exit_arguments);
    Result<kvd::Config> config = kvd::check(line->settings);
    kvd::begin_log(config, *line);
    if (!config) return fail(config.error(), status_of_refusal(line->settings.flags, directory));
    const Result<std::unique_ptr<PeerNetwork>> network = PeerNetwork::open(plan.peers);
    if (!network) return fail(network.error());
    Result<void> prepared = check_witness(*config, plan, state);
    if (prepared && !directory.has_started_before()) prepared = kvd::check_api_files(*config);
    if (!prepared) return fail(prepared.error());
    Result<Descriptor> audit_file = directory.takes_over() ? check_takeover(*config) : Descriptor();
    if (!audit_file) return fail(audit_file.error(), kvd::exit_status_of(audit_file.error().code));
    prepared = directory.prepare(plan, config->memory_limit_bytes);
    if (!prepared) return fail(prepared.error());
    while_preparing.reset();

    std::signal(SIGCHLD, SIG_IGN);  // As PID 1 this process inherits the orphans of health checks.
    kvd::prepare_process(*config);
    config->network = network->get();
    config->argv = argv;
    EtcdHost host(settings, plan, *config, directory, **network, std::move(*audit_file));
    (*network)->start();
    const Result<void> served = kvd::serve(*config, *line, host);
    host.finish();
    if (!served) {
        Error error = served.error();
        if (error.code == Code::damaged || (error.code == Code::invalid_argument && !host.has_loaded()))
            error.message += directory.describe_copies();
        return fail(error, kvd::exit_status_of(error.code));
    }
    finish_log();
    return 0;
}

int run_in(DataDirectory& directory, const EtcdSettings& settings, char* const* argv) {
    const Result<DirectoryState> directory_state = [&] {
        const ExitOnSignal while_waiting_for_the_lock;
        return directory.inspect();
    }();
    if (!directory_state) return fail(settings.error("data-dir", directory_state.error().message));
    const Result<Plan> plan = make_plan(settings, *directory_state);
    if (!plan) return fail(plan.error());
    if (const Result<void> redirected = redirect_log(settings); !redirected) return fail(redirected.error());
    begin_log(settings, *plan);
    return run_member(settings, *plan, directory, *directory_state, argv);
}

int run(const EtcdSettings& flags, char* const* argv) {
    std::vector<std::string> environment;
    for (char** entry = environ; *entry != nullptr; ++entry)
        environment.emplace_back(*entry);
    Result<EtcdSettings> settings = complete_settings(flags, environment);
    if (!settings) return fail(settings.error());
    // Only a start by the operator may found a new cluster.
    if (kvd::rebuild_count() > 0) settings->by_flag.erase("force-new-cluster");
    DataDirectory directory(data_dir_of(*settings), settings->text("wal-dir"));
    const int status = run_in(directory, *settings, argv);
    directory.close();
    return status;
}

}  // namespace

int main(int argc, char** argv) {
    open_missing_standard_files();
    kvd::begin_with_huge_pages(argv);
    // The call above re-executes the program by its real name, but scripts look for the name of the link.
    if (argc > 0) prctl(PR_SET_NAME, std::filesystem::path(argv[0]).filename().c_str());
    for (const int ignored_by_etcd : {SIGPIPE, SIGUSR1, SIGUSR2, SIGALRM})
        std::signal(ignored_by_etcd, SIG_IGN);
    std::signal(SIGCHLD, SIG_DFL);  // If the parent ignored it, waitpid() would report no exit status.
    const Result<EtcdSettings> flags = parse_command_line({argv + std::min(argc, 1), argv + argc});
    if (!flags)
        return fail({Code::invalid_argument, flags.error().message + "; see kvbus-etcd --help"}, exit_usage);
    if (flags->wants_help) {
        std::fputs((introduction + flags_help()).c_str(), stdout);
    } else if (flags->wants_version) {
        std::printf("etcd Version: %s\nkvbus Version: " KVBUS_VERSION "\n",
                    std::string(etcd::etcd_version).c_str());
    } else {
        _exit(run(*flags, argv));  // The threads of handshakes may still use what exit() would destroy.
    }
    return 0;
}
