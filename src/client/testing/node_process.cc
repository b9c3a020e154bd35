#include "client/testing/node_process.h"

#include <cerrno>
#include <csignal>
#include <future>
#include <string_view>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace kvbus::client {
namespace {

// After fork(), so it does not allocate.
[[noreturn]] void become(char* const* words, char* const* variables, const char* log, pid_t parent) {
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    const int output = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent && dup2(output, STDOUT_FILENO) >= 0 &&
        dup2(output, STDERR_FILENO) >= 0)
        execvpe(words[0], words, variables);
    _exit(1);
}

}  // namespace

NodeProcess::NodeProcess(std::vector<std::string> words, const std::string& log) {
    std::vector<char*> arguments, variables;
    arguments.reserve(words.size() + 1);
    for (std::string& word : words)
        arguments.push_back(word.data());
    for (char** variable = environ; *variable != nullptr; ++variable) {
        const std::string_view text = *variable;
        if (!text.starts_with("KVD_") && !text.starts_with("NOTIFY_SOCKET=") &&
            !text.starts_with("CREDENTIALS_DIRECTORY="))
            variables.push_back(*variable);
    }
    arguments.push_back(nullptr);
    variables.push_back(nullptr);
    std::promise<pid_t> forking;
    std::future<pid_t> forked = forking.get_future();
    parent_ = std::thread([&, forking = std::move(forking)]() mutable {
        const pid_t parent = getpid(), child = fork();
        if (child == 0) become(arguments.data(), variables.data(), log.c_str(), parent);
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
