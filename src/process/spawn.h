// Starts a child process, which the caller then reaps. Any thread.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace kvbus {

// Returns this process's environment as NAME=VALUE, without the entries that begin with one of the prefixes.
[[nodiscard]] std::vector<std::string> environment_without(const std::vector<std::string>& prefixes);

struct SpawnOptions {
    std::string program{};  // If empty, the first word of the command is looked up in PATH.
    std::vector<std::string> environment = environment_without({});
    std::array<int, 3> standard_files{-1, -1, -1};  // stdin, stdout and stderr; -1 inherits the parent's
    std::string log_path{};                         // If set, stdout and stderr are appended to this file.
    bool new_process_group = false;
    int death_signal = 0;                // The child gets this signal when the calling thread ends.
    std::vector<int> default_signals{};  // Signals that are reset to their default action.
    bool unblocks_signals = false;
    void (*before_exec)() = [] {};  // Runs in the child, and must be async-signal-safe.
    // If set, spawn() does not wait for exec, and a child that cannot exec exits with this status.
    std::optional<int> exec_failure_status{};
};

// Returns the child's pid, or -1 with errno set. `command` is not empty.
[[nodiscard]] pid_t spawn(std::vector<std::string> command, SpawnOptions options);

}  // namespace kvbus
