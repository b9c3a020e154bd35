#include "child_process.h"

#include <array>

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "process/spawn.h"

namespace kvbus {

ChildProcess::ChildProcess(const std::vector<std::string>& arguments) {
    std::array<int, 2> pipe_ends{};
    KV_CHECK(pipe2(pipe_ends.data(), O_CLOEXEC) == 0, "no pipe");
    pid_ = spawn(arguments, {.standard_files = {-1, pipe_ends[1], -1}});
    close(pipe_ends[1]);
    output_ = pipe_ends[0];
    KV_CHECK(pid_ > 0, "cannot start the child process");
}

ChildProcess::~ChildProcess() {
    kill();
    wait();
    close(output_);
}

std::optional<std::string> ChildProcess::line() {
    for (;;) {
        if (const auto end = unread_.find('\n'); end != std::string::npos) {
            std::string line = unread_.substr(0, end);
            unread_.erase(0, end + 1);
            return line;
        }
        std::array<char, 4096> buffer{};
        const ssize_t size = read(output_, buffer.data(), buffer.size());
        if (size <= 0) return std::nullopt;
        unread_.append(buffer.data(), static_cast<std::size_t>(size));
    }
}

void ChildProcess::kill() {
    if (!status_) ::kill(pid_, SIGKILL);
}

bool ChildProcess::running() {
    if (int status = 0; !status_ && waitpid(pid_, &status, WNOHANG) == pid_) status_ = status;
    return !status_;
}

int ChildProcess::exit_code() {
    return WIFEXITED(wait()) ? WEXITSTATUS(*status_) : -1;
}

int ChildProcess::wait() {
    if (!status_) {
        int status = 0;
        KV_CHECK(waitpid(pid_, &status, 0) == pid_);
        status_ = status;
    }
    return *status_;
}

}  // namespace kvbus
