// Runs kvd and kvetcd as one member: it is ready when both are, and ends when either does. Main thread.
//
// It stops kvetcd first, so that calls in flight finish, and then kvd, which transfers its leadership.
#pragma once

#include <csignal>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/error.h>

#include "launcher/processes/child.h"
#include "net/descriptor.h"
#include "process/signals.h"

namespace kvbus::launcher {

class Supervisor {
  public:
    // Before any thread starts. Errors: io.
    [[nodiscard]] Result<void> start(std::vector<std::string> node_flags,
                                     std::vector<std::string> gateway_flags);

    // Returns, once both have ended, the wait status of the first one that failed, or 0.
    [[nodiscard]] int run(const std::function<void()>& on_node_ended);

  private:
    struct Part {
        Child child;
        bool is_running = false;
        bool is_ready = false;
        bool is_told_to_stop = false;
    };

    void take_signals();
    void reap();
    void take_notifications();
    void note_ready(Part& part);
    void stop_next();

    Signals signals_{SIGTERM, SIGINT, SIGHUP, SIGCHLD};
    Descriptor notifications_;
    Part node_, gateway_;
    bool is_stopping_ = false;
    int failure_ = 0;
};

// Ends this process as that wait status says. systemd's Restart=on-abnormal needs to see the signal.
[[noreturn]] void exit_as(int wait_status);

}  // namespace kvbus::launcher
