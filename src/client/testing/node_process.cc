#include "client/testing/node_process.h"

#include <cerrno>
#include <csignal>
#include <future>

#include <sys/wait.h>

#include "process/spawn.h"

namespace kvbus::client {

NodeProcess::NodeProcess(std::vector<std::string> words, const std::string& log) {
    const SpawnOptions options{
        .environment = environment_without({"KVD_", "NOTIFY_SOCKET=", "CREDENTIALS_DIRECTORY="}),
        .log_path = log,
        .death_signal = SIGKILL,
        .unblocks_signals = true,
        .exec_failure_status = 1};
    std::promise<pid_t> forking;
    std::future<pid_t> forked = forking.get_future();
    parent_ = std::thread([&, forking = std::move(forking)]() mutable {
        const pid_t child = spawn(std::move(words), options);
        forking.set_value(child);
        // The child stays a zombie, so that its pid is never another's when the destructor signals it.
        for (siginfo_t ended{};
             child > 0 && waitid(P_PID, child, &ended, WEXITED | WNOWAIT) != 0 && errno == EINTR;) {
        }
        has_ended_ = true;
    });
    pid_ = forked.get();
}

NodeProcess::~NodeProcess() {
    if (pid_ > 0 && !has_ended_) kill(pid_, SIGKILL);
    parent_.join();
    if (pid_ > 0) waitpid(pid_, nullptr, 0);
}

}  // namespace kvbus::client
