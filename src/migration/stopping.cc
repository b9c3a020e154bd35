#include "migration/stopping.h"

#include <algorithm>
#include <csignal>

#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "process/interruption.h"
#include "process/spawn.h"

namespace kvbus::migration {
namespace {

constexpr Duration member_poll_interval = std::chrono::milliseconds{20};
constexpr Duration waiting_log_interval = std::chrono::seconds{2};
// A killed process has closed its sockets by then, and one that is restarted at once, as systemd and Docker
// do after 100 ms, has opened them again.
constexpr Duration settling_time = std::chrono::milliseconds{500};

}  // namespace

Result<void> EtcdStop::await(EtcdMembers& etcd, Revision revision) {
    // A connection that a firewall has reset cannot be replaced once its member has stopped.
    if (Result<void> renewed = etcd.renew_idle_connections(); !renewed) return renewed;
    if (options_->stop_command.empty()) {
        log_info("stop all members of etcd now");
    } else if (Result<void> started = start_command(); !started) {
        return started;
    }
    has_begun_ = true;
    LogGate gate(waiting_log_interval);
    (void)gate.pass(monotonic_now());
    Instant stopped_since = never, failed_since = never, unprovable_since = never;
    for (const Instant deadline = monotonic_now() + options_->timeout;;) {
        const Instant asked = monotonic_now();
        const std::optional<int> status = command_status(WNOHANG);
        if (status.value_or(0) != 0) failed_since = std::min(failed_since, asked);
        Result<std::string> running = etcd.running(revision);
        if (!running) return running.error();
        // After the command, only a restart of that member would bring a new connection to close.
        const std::string unprovable = command_ != 0 && status == 0 ? etcd.without_proof() : "";
        unprovable_since = unprovable.empty() ? never : std::min(unprovable_since, asked);
        if (running->empty() && status != 0 && !options_->assumed_stopped.empty())
            *running = "--assume-stopped counts only once the command has succeeded";
        if (running->empty()) {
            stopped_since = std::min(stopped_since, monotonic_now());
            if (asked - settling_time >= stopped_since) return {};
        } else {
            if (std::exchange(stopped_since, never) != never)
                log_warn("etcd seemed to have stopped, but " + *running + "; does a supervisor restart it?");
            if (asked - settling_time >= failed_since)
                return Error{Code::io, "the command of --stop-etcd has failed: " + *running};
            if (asked - settling_time >= unprovable_since)
                return Error{
                    Code::connection,
                    "the stop of " + unprovable +
                        " cannot be proved, since its connections were reset, possibly by a firewall"};
            if (asked > deadline)
                return Error{Code::timeout, "etcd was not stopped within --timeout: " + *running};
            if (gate.pass(monotonic_now())) log_info("waiting for etcd to stop: " + *running);
        }
        if (Result<void> waited = pause_for(member_poll_interval); !waited) return waited;
    }
}

Result<void> EtcdStop::start_command() {
    KV_CHECK(command_ == 0, "cancel_command() would miss the earlier command");
    log_info("stopping etcd");
    const pid_t shell =
        spawn({"sh", "-c", options_->stop_command},
              {.program = "/bin/sh", .default_signals = {SIGPIPE}, .before_exec = [] { setsid(); }});
    if (shell < 0) return system_failure("run /bin/sh for --stop-etcd");
    command_ = shell;
    return {};
}

// The shell stays a zombie, so that the id of its process group is never another's.
std::optional<int> EtcdStop::command_status(int wait_options) const {
    if (command_ == 0) return 0;
    siginfo_t ended{};
    if (waitid(P_PID, command_, &ended, WEXITED | WNOWAIT | wait_options) != 0 || ended.si_pid == 0)
        return std::nullopt;
    return ended.si_status;
}

void EtcdStop::cancel_command() const {
    if (command_ != 0) kill(-command_, SIGKILL);
}

void EtcdStop::await_command() const {
    if (command_status(0) != 0)
        log_warn("the command of --stop-etcd has failed; make sure that etcd stays stopped");
}

}  // namespace kvbus::migration
