// Runs kvsim as a child process with time and memory limits, so that a mutant cannot crash or hang kvlab.
#pragma once

#include <filesystem>
#include <memory>
#include <semaphore>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

#include <kvbus/error.h>

#include "base/time.h"

namespace kvbus::lab {

// One run. Owned by the thread that started it, and ends with that thread.
class SimulatorRun {
  public:
    ~SimulatorRun();  // kills the process if it still runs
    SimulatorRun(const SimulatorRun&) = delete;
    SimulatorRun& operator=(const SimulatorRun&) = delete;

    // Returns more output, or "" at the end. Errors: timeout; invalid_argument, with kvsim's message.
    [[nodiscard]] Result<std::string> read();
    [[nodiscard]] Result<std::string> read_all();

  private:
    friend class Simulator;
    SimulatorRun(std::counting_semaphore<>& slots, Duration time_max);
    [[nodiscard]] Result<std::string> finish();

    std::counting_semaphore<>& slots_;
    Duration time_max_;
    Instant end_;
    pid_t pid_ = -1;
    int output_ = -1;  // a pipe
    int errors_ = -1;  // a file in memory
};

// For any thread.
class Simulator {
  public:
    explicit Simulator(std::filesystem::path program) : program_(std::move(program)) {}

    // Errors: overloaded, when too many others run for too long; io.
    [[nodiscard]] Result<std::shared_ptr<SimulatorRun>> start(std::vector<std::string> arguments,
                                                              std::string_view input, Duration time_max);

  private:
    static constexpr int runs_max = 4;
    std::filesystem::path program_;
    std::counting_semaphore<> slots_{runs_max};
};

}  // namespace kvbus::lab
