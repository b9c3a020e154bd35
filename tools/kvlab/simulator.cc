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
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/own_program.h"

namespace kvbus::lab {
namespace {

constexpr rlim_t run_memory_max = rlim_t{1} << 30;
constexpr int exit_not_started = 127;

// Between fork and exec only what a signal handler may call too: there are other threads.
[[noreturn]] void become_simulator(char* const* argv, int input, int output, int errors) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    const rlimit memory{run_memory_max, run_memory_max}, no_core{0, 0};
    setrlimit(RLIMIT_AS, &memory);
    setrlimit(RLIMIT_CORE, &no_core);
    dup2(input, STDIN_FILENO);
    dup2(output, STDOUT_FILENO);
    dup2(errors, STDERR_FILENO);
    close_range(STDERR_FILENO + 1, ~0U, 0);
    execv(argv[0], argv);
    _exit(exit_not_started);
}

}  // namespace

SimulatorRun::SimulatorRun(std::counting_semaphore<>& places, Duration time_max)
    : places_(places), time_max_(time_max), end_(monotonic_now() + time_max) {}

SimulatorRun::~SimulatorRun() {
    if (pid_ > 0) {
        kill(pid_, SIGKILL);  // its workers end with it
        waitpid(pid_, nullptr, 0);
    }
    close(output_);
    close(errors_);
    places_.release();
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
    std::string part(64 << 10, '\0');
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
    std::string said(4096, '\0');
    said.resize(static_cast<std::size_t>(std::max<ssize_t>(pread(errors_, said.data(), said.size(), 0), 0)));
    if (constexpr std::string_view name = "kvsim: "; said.starts_with(name)) said.erase(0, name.size());
    if (said.ends_with('\n')) said.pop_back();
    return Error{Code::invalid_argument, said.empty() ? "the simulator has ended without a result" : said};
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
    if (!places_.try_acquire_for(std::chrono::seconds{5}))
        return Error{Code::overloaded,
                     fmt::format("{} runs are under way; try again when one has ended", runs_max)};
    std::shared_ptr<SimulatorRun> run(new SimulatorRun(places_, time_max));

    arguments.insert(arguments.begin(), program_);
    arguments = through_own_loader(std::move(arguments));
    const std::vector<char*> argv = argv_of(arguments);

    int pipe_ends[2] = {-1, -1};
    const int story = memfd_create("story", MFD_CLOEXEC);
    run->errors_ = memfd_create("errors", MFD_CLOEXEC);
    const bool is_ready = run->errors_ >= 0 &&
                          std::cmp_equal(pwrite(story, input.data(), input.size(), 0), input.size()) &&
                          pipe2(pipe_ends, O_CLOEXEC) == 0;
    run->output_ = pipe_ends[0];
    if (is_ready) run->pid_ = fork();
    if (run->pid_ == 0) become_simulator(argv.data(), story, pipe_ends[1], run->errors_);
    const int error = errno;
    close(story);
    close(pipe_ends[1]);
    if (run->pid_ < 0)
        return Error{Code::io, fmt::format("cannot start {}: {}", program_.string(), std::strerror(error))};
    return run;
}

}  // namespace kvbus::lab
