#include "process/spawn.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string_view>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/own_program.h"

namespace kvbus {
namespace {

// Returns only on failure. The parent has other threads, so all calls here must be async-signal-safe.
void exec_in_child(const SpawnOptions& options, char* const* argv, char* const* envp, pid_t parent) {
    if (options.new_process_group) setpgid(0, 0);
    for (const int number : options.default_signals)
        std::signal(number, SIG_DFL);
    if (options.death_signal != 0) {
        prctl(PR_SET_PDEATHSIG, options.death_signal);
        if (getppid() != parent) return;  // The parent died too early to trigger the signal.
    }
    if (options.unblocks_signals) {
        sigset_t none;
        sigemptyset(&none);
        sigprocmask(SIG_SETMASK, &none, nullptr);
    }
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
        if (options.standard_files[fd] >= 0 && dup2(options.standard_files[fd], fd) < 0) return;
    if (!options.log_path.empty()) {
        const int log = open(options.log_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        if (log < 0 || dup2(log, STDOUT_FILENO) < 0 || dup2(log, STDERR_FILENO) < 0) return;
    }
    options.before_exec();
    if (options.program.empty())
        execvpe(argv[0], argv, envp);
    else
        execve(options.program.c_str(), argv, envp);
}

}  // namespace

std::vector<std::string> environment_without(const std::vector<std::string>& prefixes) {
    std::vector<std::string> kept;
    for (char** variable = environ; *variable != nullptr; ++variable) {
        const std::string_view text = *variable;
        if (std::ranges::none_of(prefixes, [&](const auto& prefix) { return text.starts_with(prefix); }))
            kept.emplace_back(text);
    }
    return kept;
}

pid_t spawn(std::vector<std::string> command, SpawnOptions options) {
    const std::vector<char*> argv = argv_of(command), envp = argv_of(options.environment);
    const bool awaits_exec = !options.exec_failure_status;
    int errno_pipe[2] = {-1, -1};  // A successful exec closes the pipe without writing to it.
    if (awaits_exec && pipe2(errno_pipe, O_CLOEXEC) != 0) return -1;
    const pid_t parent = getpid(), child = fork();
    if (child == 0) {
        exec_in_child(options, argv.data(), envp.data(), parent);
        if (!awaits_exec) _exit(*options.exec_failure_status);
        [[maybe_unused]] const ssize_t written = write(errno_pipe[1], &errno, sizeof errno);
        _exit(EXIT_FAILURE);
    }
    // The caller may signal the group before the child has run.
    if (child > 0 && options.new_process_group) setpgid(child, child);
    if (!awaits_exec) return child;

    int error = child < 0 ? errno : 0;
    close(errno_pipe[1]);
    if (child > 0 && TEMP_FAILURE_RETRY(read(errno_pipe[0], &error, sizeof error)) > 0)
        waitpid(child, nullptr, 0);
    close(errno_pipe[0]);
    errno = error;
    return error == 0 ? child : -1;
}

}  // namespace kvbus
