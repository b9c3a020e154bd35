#include "launcher/processes/child.h"

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/own_program.h"
#include "net/descriptor.h"

namespace kvbus::launcher {
namespace {

constexpr int exit_not_executed = 127;

Result<std::vector<std::string>> command_of(const std::string& program, std::vector<std::string> arguments) {
    const std::filesystem::path beside = own_program().parent_path() / program;
    arguments.insert(arguments.begin(), beside);
    if (access(beside.c_str(), X_OK) == 0) return through_own_loader(std::move(arguments));
    const char* path = std::getenv("PATH");
    std::istringstream directories(path == nullptr ? "" : path);
    for (std::string directory; std::getline(directories, directory, ':');) {
        arguments.front() = directory.append("/").append(program);
        if (arguments.front().starts_with('/') && access(arguments.front().c_str(), X_OK) == 0)
            return arguments;
    }
    return Error{Code::io, "cannot find " + program + " in " + beside.parent_path().native() +
                               " or in PATH; install all of kvbus, and link etcd to kvbus-etcd"};
}

std::vector<std::string> environment_for(const ChildOptions& options) {
    std::vector<std::string> environment = own_environment();
    std::erase_if(environment, [](const std::string& entry) {
        return entry.starts_with("ETCD_") || entry.starts_with("NOTIFY_SOCKET=") ||
               entry.starts_with("WATCHDOG_");
    });
    if (!options.notify_socket.empty()) environment.push_back("NOTIFY_SOCKET=" + options.notify_socket);
    return environment;
}

// Its own process group keeps a terminal's Ctrl-C from it, so that the launcher chooses the order of
// stopping.
[[noreturn]] void become(char* const* command, char* const* environment, pid_t parent, bool is_quiet) {
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(exit_not_executed);
    setpgid(0, 0);
    signal(SIGTERM, SIG_IGN);  // see process/signals.h
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    if (is_quiet) dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDOUT_FILENO);
    execve(command[0], command, environment);
    perror(command[0]);
    _exit(exit_not_executed);
}

}  // namespace

Result<Child> Child::start(const std::string& program, std::vector<std::string> arguments,
                           const ChildOptions& options) {
    Result<std::vector<std::string>> command = command_of(program, std::move(arguments));
    if (!command) return command.error();
    std::vector<std::string> environment = environment_for(options);
    const std::vector<char*> argv = argv_of(*command), envp = argv_of(environment);
    const pid_t parent = getpid(), pid = fork();
    if (pid < 0) return system_failure("start " + program);
    if (pid == 0) become(argv.data(), envp.data(), parent, options.is_quiet);
    return Child{program, pid};
}

bool Child::succeeds() const {
    int status = 0;
    return waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

std::vector<std::string> own_environment() {
    std::vector<std::string> entries;
    for (char** entry = environ; *entry != nullptr; ++entry)
        entries.emplace_back(*entry);
    return entries;
}

}  // namespace kvbus::launcher
