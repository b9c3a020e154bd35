// A command that kvctl runs: found as a shell finds it, with our stdin, stdout and stderr, and with SIGTERM
// when kvctl dies before it, so that nothing goes on without the lock or watch that it belongs to. One
// thread, which has to outlive it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include <kvbus/error.h>

#include "base/time.h"
#include "kvctl/process_tree.h"

namespace kvbus::kvctl {

using Environment = std::vector<std::string>;  // NAME=VALUE, on top of our own; NAME alone removes it

class ChildProcess {
  public:
    // Errors name the command and say why it cannot be executed; too_large: its environment is.
    [[nodiscard]] static Result<ChildProcess> start(const std::vector<std::string>& words,
                                                    const Environment& environment);
    ChildProcess(ChildProcess&& other) noexcept;
    ChildProcess& operator=(ChildProcess&&) = delete;
    ~ChildProcess();  // it has ended by then, or is killed

    // To the command alone. The processes that it has started by now are remembered for terminate().
    [[nodiscard]] Result<void> signal(int number);
    // Ends the command and the processes that it has started: SIGTERM, and SIGKILL after 10 s. The error
    // names one that kvctl has no right to end.
    [[nodiscard]] Result<void> terminate();
    // Its exit status, that of a shell (128 and the signal) when a signal ended it; nothing while it runs.
    [[nodiscard]] std::optional<int> wait(Duration at_most);

  private:
    ChildProcess(pid_t pid, int pidfd) : pid_(pid), pidfd_(pidfd) {}

    struct Signalled {
        bool any = false;
        pid_t refused = 0;
    };
    Signalled signal_all(int number);

    ProcessTree tree_;
    pid_t pid_;  // 0: there is none any more
    int pidfd_;  // -1: the kernel has none
};

// "exit status 3", "ended by signal 9"
[[nodiscard]] std::string ending_text(int status);

}  // namespace kvbus::kvctl
