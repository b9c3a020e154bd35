// kvbus-etcd: starts as etcd does, and runs kvd and kvetcd as one member.
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "base/log.h"
#include "base/standard_files.h"
#include "base/version.h"
#include "base/write_within.h"
#include "etcd/version.h"
#include "launcher/data_directory.h"
#include "launcher/log_output.h"
#include "launcher/plan.h"
#include "launcher/processes/supervisor.h"
#include "launcher/tunnel/tunnel.h"
#include "node/memory/budget.h"
#include "process/machine_memory.h"
#include "process/open_files.h"

namespace {

using namespace kvbus;
using namespace kvbus::launcher;

// As those of etcd.
constexpr int exit_error = 1, exit_usage = 2;

constexpr const char* introduction =
    "kvbus-etcd: runs a kvbus member from etcd's flags, ETCD_* variables or YAML file.\n"
    "Usage: kvbus-etcd [FLAG...]\n\n"
    "The flags are those of etcd 3.5 and 3.6, with or without the prefix experimental-.\n"
    "Example: kvbus-etcd --name m1 --data-dir /var/lib/etcd\n";

int fail(const Error& error, int status) {
    finish_log();
    write_within(STDERR_FILENO, journal_priority(LogLevel::error) + ("kvbus-etcd: " + error.message) + "\n",
                 last_words_max);
    return status;
}

Circumstances circumstances_of(const DataDirectory& directory) {
    const auto is_set = [](const char* variable) { return std::getenv(variable) != nullptr; };
    const DataDirectory::Identity former = directory.former_identity();
    return {.has_started_before = directory.has_started_before(),
            .is_restored = directory.is_restored(),
            .former_name = former.name,
            .former_peer_url = former.peer_url,
            .quota_max = node::default_quota(machine_memory().value_or(0)),
            .tunes_history = is_set("KVD_HISTORY_BYTES") || is_set("KVD_MEMORY_LIMIT")};
}

void begin_log(const EtcdSettings& settings, const Plan& plan) {
    set_log_level(plan.log_level);
    if (settings.text("log-format") == "json") set_log_format(LogFormat::json);
    log_info("kvbus-etcd " KVBUS_VERSION " starts member " + plan.name);
    for (const std::string& note : notes_on_ignored_flags(settings))
        log_info(note);
    for (const auto* warnings : {&settings.warnings, &plan.warnings})
        for (const std::string& warning : *warnings)
            log_warn(warning);
}

// The node's first start fixes the cluster's members, so it must not happen under settings that are refused.
Result<void> check_gateway(std::vector<std::string> flags) {
    flags.emplace_back("--check-config");
    const Result<Child> check = Child::start("kvetcd", std::move(flags), {.is_quiet = true});
    if (!check) return check.error();
    if (check->succeeds()) return {};
    return Error{Code::invalid_argument, "the member was not created; the reason stands above"};
}

// Returns only with an error.
Error run_member(const EtcdSettings& settings, Plan plan, DataDirectory& directory) {
    std::optional<ExitOnSignal> while_preparing(std::in_place);
    const Result<wire::SocketDirectory> sockets = directory.claim();
    if (!sockets) return sockets.error();
    Result<std::unique_ptr<Tunnel>> tunnel = Tunnel::open(plan.tunnel, *sockets);
    if (!tunnel) return tunnel.error();
    Result<void> prepared =
        directory.has_started_before() ? Result<void>{} : check_gateway(plan.gateway_flags);
    if (prepared) prepared = directory.store_identity({plan.name, plan.peer_url});
    if (prepared && settings.is_on("force-new-cluster")) prepared = directory.force_new_cluster();
    if (!prepared) return prepared.error();
    while_preparing.reset();

    plan.node_flags.push_back("--data-dir=" + directory.node_dir().native());
    for (auto* flags : {&plan.node_flags, &plan.gateway_flags})
        flags->push_back("--socket-dir=" + sockets->path);
    Supervisor supervisor;
    if (const Result<void> started = supervisor.start(plan.node_flags, plan.gateway_flags); !started)
        return started.error();
    raise_open_files_limit();
    write_log_aside();
    (*tunnel)->start();
    // The other members elect a leader at once when they find the peer port closed.
    exit_as(supervisor.run([&] { tunnel->reset(); }));
}

Error run(const EtcdSettings& flags) {
    const Result<EtcdSettings> settings = complete_settings(flags, own_environment());
    if (!settings) return settings.error();
    Result<DataDirectory> directory = DataDirectory::inspect(data_dir_of(*settings));
    if (!directory) return settings->error("data-dir", directory.error().message);
    Result<Plan> plan = make_plan(*settings, circumstances_of(*directory));
    if (!plan) return plan.error();
    if (const Result<void> redirected = redirect_log(*settings); !redirected) return redirected.error();
    begin_log(*settings, *plan);
    return run_member(*settings, std::move(*plan), *directory);
}

}  // namespace

int main(int argc, char** argv) {
    open_missing_standard_files();
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGCHLD, SIG_DFL);  // if the parent ignored it, no child's end would be reported
    const Result<EtcdSettings> flags = parse_command_line({argv + std::min(argc, 1), argv + argc});
    if (!flags)
        return fail({Code::invalid_argument, flags.error().message + "; see kvbus-etcd --help"}, exit_usage);
    if (flags->wants_help) {
        std::fputs((introduction + flags_help()).c_str(), stdout);
    } else if (flags->wants_version) {
        std::printf("etcd Version: %s\nkvbus Version: " KVBUS_VERSION "\n",
                    std::string(etcd::etcd_version).c_str());
    } else {
        return fail(run(*flags), exit_error);
    }
    return 0;
}
