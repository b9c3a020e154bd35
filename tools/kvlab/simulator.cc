#include "kvlab/simulator.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/own_program.h"
#include "process/spawn.h"

namespace kvbus::lab {
namespace {

constexpr rlim_t run_memory_max = rlim_t{1} << 30;
constexpr int exit_not_started = 127;
constexpr std::chrono::seconds slot_timeout{5};
constexpr std::size_t read_bytes_max = 64 << 10, error_bytes_max = 4096;

void limit_resources() {
    const rlimit memory{run_memory_max, run_memory_max}, no_core{0, 0};
    setrlimit(RLIMIT_AS, &memory);
    setrlimit(RLIMIT_CORE, &no_core);
    close_range(STDERR_FILENO + 1, ~0U, 0);
}

}  // namespace

SimulatorRun::SimulatorRun(std::counting_semaphore<>& slots, Duration time_max)
    : slots_(slots), time_max_(time_max), end_(monotonic_now() + time_max) {}

SimulatorRun::~SimulatorRun() {
    if (pid_ > 0) {
        kill(pid_, SIGKILL);  // its workers end with it
        waitpid(pid_, nullptr, 0);
    }
    close(output_);
    close(errors_);
    slots_.release();
}

Result<std::string> SimulatorRun::read() {
    if (pid_ < 0) return std::string{};
    pollfd readable{output_, POLLIN, 0};
    if (poll(&readable, 1,
             static_cast<int>(std::max<std::int64_t>(to_milliseconds(end_ - monotonic_now()), 0))) == 0) {
        return Error{Code::timeout,
                     fmt::format("the run takes more than {} s; make it shorter, or play it with kvsim",
                                 to_milliseconds(time_max_) / 1000)};
    }
    std::string part(read_bytes_max, '\0');
    const ssize_t bytes = ::read(output_, part.data(), part.size());
    if (bytes <= 0) return finish();
    part.resize(static_cast<std::size_t>(bytes));
    return part;
}

// 0 and 1 say whether the checker found something; both are results.
Result<std::string> SimulatorRun::finish() {
    int status = 0;
    waitpid(std::exchange(pid_, -1), &status, 0);
    if (WIFEXITED(status) && WEXITSTATUS(status) <= 1) return std::string{};
    std::string message(error_bytes_max, '\0');
    message.resize(
        static_cast<std::size_t>(std::max<ssize_t>(pread(errors_, message.data(), message.size(), 0), 0)));
    if (constexpr std::string_view name = "kvsim: "; message.starts_with(name)) message.erase(0, name.size());
    if (message.ends_with('\n')) message.pop_back();
    return Error{Code::invalid_argument,
                 message.empty() ? "the simulator has ended without a result" : message};
}

Result<std::string> SimulatorRun::read_all() {
    for (std::string all;;) {
        auto part = read();
        if (!part.ok()) return part;
        if (part->empty()) return all;
        all += *part;
    }
}

Result<std::shared_ptr<SimulatorRun>> Simulator::start(std::vector<std::string> arguments,
                                                       std::string_view input, Duration time_max) {
    if (!slots_.try_acquire_for(slot_timeout))
        return Error{Code::overloaded,
                     fmt::format("{} runs are under way; try again when one has ended", runs_max)};
    std::shared_ptr<SimulatorRun> run(new SimulatorRun(slots_, time_max));

    arguments.insert(arguments.begin(), program_);
    arguments = through_own_loader(std::move(arguments));

    int pipe_ends[2] = {-1, -1};
    const int story = memfd_create("story", MFD_CLOEXEC);
    run->errors_ = memfd_create("errors", MFD_CLOEXEC);
    const bool is_ready = run->errors_ >= 0 &&
                          std::cmp_equal(pwrite(story, input.data(), input.size(), 0), input.size()) &&
                          pipe2(pipe_ends, O_CLOEXEC) == 0;
    run->output_ = pipe_ends[0];
    if (is_ready)
        run->pid_ = spawn(arguments, {.program = arguments.front(),
                                      .standard_files = {story, pipe_ends[1], run->errors_},
                                      .death_signal = SIGKILL,
                                      .before_exec = limit_resources,
                                      .exec_failure_status = exit_not_started});
    const int error = errno;
    close(story);
    close(pipe_ends[1]);
    if (run->pid_ < 0)
        return Error{Code::io, fmt::format("cannot start {}: {}", program_.string(), std::strerror(error))};
    return run;
}

}  // namespace kvbus::lab
