#include "bus/support/child_process.h"

#include <csignal>
#include <utility>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "process/spawn.h"

namespace kvbus::bus::test {

ChildProcess::ChildProcess(const std::string& client_url, const std::string& peer_url) {
    int ready[2];
    KV_CHECK(pipe2(ready, O_CLOEXEC) == 0);
    pid_ = spawn({BUS_CHILD, client_url, peer_url}, {.standard_files = {-1, ready[1], -1}});
    KV_CHECK(pid_ >= 0);
    close(ready[1]);
    char line = 0;
    KV_CHECK(::read(ready[0], &line, 1) == 1, "bus_child did not start");
    close(ready[0]);
}

ChildProcess::~ChildProcess() {
    kill();
}

void ChildProcess::kill() {
    const pid_t pid = std::exchange(pid_, -1);
    if (pid < 0) return;
    ::kill(pid, SIGKILL);
    waitpid(pid, nullptr, 0);
}

bool ChildProcess::running() {
    if (pid_ < 0) return false;
    if (waitpid(pid_, nullptr, WNOHANG) == 0) return true;
    pid_ = -1;
    return false;
}

}  // namespace kvbus::bus::test
