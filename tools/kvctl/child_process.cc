#include "kvctl/child_process.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "process/spawn.h"

namespace kvbus::kvctl {
namespace {

constexpr int signal_base = 128;                      // what a shell adds to a signal
constexpr int pause_ms = 20;                          // between looks at processes whose end wakes nobody
constexpr Duration grace = std::chrono::seconds{10};  // between SIGTERM and SIGKILL

// Ours, without the variables that are given anew.
std::vector<std::string> merged(const Environment& added) {
    std::vector<std::string> replaced;
    for (const std::string& variable : added)
        replaced.push_back(variable.substr(0, variable.find('=')) + "=");
    std::vector<std::string> all = environment_without(replaced);
    all.insert(all.begin(), added.begin(), added.end());
    std::erase_if(all, [](const std::string& variable) { return variable.find('=') == std::string::npos; });
    return all;
}

Error cannot_run(const std::string& command, int error) {
    return {error == E2BIG ? Code::too_large : Code::io,
            "the command \"" + command + "\" cannot be executed: " + std::strerror(error)};
}

Error cannot_end(pid_t pid) {
    return {Code::io,
            "cannot end the command: its process " + std::to_string(pid) +
                " runs as another user, and goes on; start kvctl as that user, as in sudo kvctl lock"};
}

}  // namespace

Result<ChildProcess> ChildProcess::start(const std::vector<std::string>& words,
                                         const Environment& environment) {
    KV_CHECK(!words.empty());
    const pid_t pid = spawn(words, {.environment = merged(environment),
                                    .death_signal = SIGTERM,
                                    .default_signals = {SIGTERM},
                                    .unblocks_signals = true});
    if (pid < 0) return cannot_run(words[0], errno);
    const auto pidfd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
    return ChildProcess(pid, pidfd);
}

ChildProcess::ChildProcess(ChildProcess&& other) noexcept
    : tree_(std::move(other.tree_)),
      pid_(std::exchange(other.pid_, 0)),
      pidfd_(std::exchange(other.pidfd_, -1)) {}

ChildProcess::~ChildProcess() {
    if (pid_ != 0 && kill(pid_, SIGKILL) == 0) waitpid(pid_, nullptr, 0);
    if (pidfd_ >= 0) close(pidfd_);
}

Result<void> ChildProcess::signal(int number) {
    tree_.refresh(pid_);
    if (pid_ != 0 && kill(pid_, number) != 0) return cannot_end(pid_);
    return {};
}

// The command comes first: a shell must not go on to its next line because a child has ended.
ChildProcess::Signalled ChildProcess::signal_all(int number) {
    tree_.refresh(pid_);
    std::vector<pid_t> pids = tree_.descendants();
    if (pid_ != 0 && !wait({})) pids.insert(pids.begin(), pid_);
    Signalled signalled;
    for (const pid_t pid : pids) {
        if (kill(pid, number) == 0) {
            signalled.any = true;
        } else if (errno == EPERM) {
            signalled.refused = pid;
        }
    }
    return signalled;
}

Result<void> ChildProcess::terminate() {
    const Instant until = monotonic_now() + grace;
    Signalled signalled = signal_all(SIGTERM);
    while (signalled.any) {
        poll(nullptr, 0, pause_ms);
        signalled = signal_all(monotonic_now() < until ? 0 : SIGKILL);
    }
    if (signalled.refused != 0) return cannot_end(signalled.refused);
    return {};
}

std::optional<int> ChildProcess::wait(Duration at_most) {
    KV_CHECK(pid_ != 0);
    pollfd ended{.fd = pidfd_, .events = POLLIN, .revents = 0};
    poll(&ended, 1, pidfd_ < 0 ? pause_ms : static_cast<int>(to_milliseconds(at_most)));
    int status = 0;
    const pid_t waited = waitpid(pid_, &status, WNOHANG);
    if (waited == 0) return std::nullopt;
    KV_CHECK(waited == pid_);
    pid_ = 0;
    return WIFEXITED(status) ? WEXITSTATUS(status) : signal_base + WTERMSIG(status);
}

std::string ending_text(int status) {
    if (status <= signal_base) return "exit status " + std::to_string(status);
    return "ended by signal " + std::to_string(status - signal_base);
}

}  // namespace kvbus::kvctl
