// A program of the storage or bus tests: started, listened to, killed. One thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace kvbus {

class ChildProcess {
  public:
    explicit ChildProcess(const std::vector<std::string>& arguments);
    ~ChildProcess();
    ChildProcess(const ChildProcess&) = delete;
    ChildProcess& operator=(const ChildProcess&) = delete;

    // The next line that it prints; nothing once it has ended and all is read.
    [[nodiscard]] std::optional<std::string> line();

    void kill();
    [[nodiscard]] bool running();
    [[nodiscard]] int exit_code();  // waits for the end; -1 when a signal ended it

  private:
    int wait();

    pid_t pid_ = -1;
    int output_ = -1;
    std::string unread_;
    std::optional<int> status_;
};

}  // namespace kvbus
