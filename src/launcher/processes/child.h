// A program that the launcher runs. Main thread, before any other thread starts.
//
// Always: it dies with the launcher, and sees none of etcd's variables.
#pragma once

#include <string>
#include <vector>

#include <sys/types.h>

#include <kvbus/error.h>

namespace kvbus::launcher {

struct ChildOptions {
    std::string notify_socket{};  // in place of systemd's
    bool is_quiet = false;        // its stdout is dropped
};

struct Child {
    std::string name;
    pid_t pid = 0;

    // Looks for the program beside this one, and then in PATH. Errors: io.
    [[nodiscard]] static Result<Child> start(const std::string& program, std::vector<std::string> arguments,
                                             const ChildOptions& options);

    [[nodiscard]] bool succeeds() const;  // waits for its end
};

[[nodiscard]] std::vector<std::string> own_environment();

}  // namespace kvbus::launcher
