// kvbench: how much a cluster does, how long an operation takes, and what it costs the nodes in CPU.
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "kvbench/cluster.h"
#include "kvbench/failover.h"
#include "kvbench/options.h"
#include "kvbench/plot.h"
#include "kvbench/report.h"
#include "kvbench/run.h"

namespace kvbus::bench {
namespace {

int fail(const Error& error) {
    std::fprintf(stderr, "kvbench: %s\n", error.message.c_str());
    return error.code == Code::invalid_argument ? exit_bad_arguments : exit_failure;
}

void print(const std::string& line) {
    std::puts(line.c_str());
    std::fflush(stdout);
}

// Whether the run is fit to be compared with others.
bool sound(const Run& run) {
    if (run.tally.errors > 0)
        std::fprintf(stderr, "kvbench: %llu operations failed, the first with %s\n",
                     static_cast<unsigned long long>(run.tally.errors), run.tally.first_error.c_str());
    else if (run.tally.ops == 0)
        std::fprintf(stderr, "kvbench: no operation ended within the measured time; is there a quorum?\n");
    return run.tally.errors == 0 && run.tally.ops > 0;
}

// A few operations are always about to be sent when a run ends.
void warn_of_backlog(const Options& options, const Run& run) {
    if (run.tally.unsent <= options.rate / 10) return;
    std::fprintf(stderr,
                 "kvbench: --rate was not reached: %llu operations were never sent, so the latencies are "
                 "lower bounds\n",
                 static_cast<unsigned long long>(run.tally.unsent));
}

using OnRun = std::function<void(const Run&)>;

Result<void> bench_cluster(const Options& options, const OnRun& ended) {
    auto cluster = Cluster::find(options.endpoints, options.key_file);
    if (!cluster.ok()) return cluster.error();
    if (options.preload)
        if (auto loaded = preload(*cluster, options); !loaded.ok()) return loaded;

    if (!options.json) print(table_head());
    for (std::uint32_t i = 0; i < options.runs; ++i) {
        const auto run = measure(*cluster, options);
        if (!run.ok()) return run.error();
        print(options.json ? json_line(options, *run) : table_line(options, *run));
        ended(*run);
    }
    return {};
}

Result<void> bench_failover(const Options& options, const OnRun& ended) {
    std::vector<Trial> trials;
    auto outcome = run_trials(options, [&](const Trial& trial) {
        if (trials.empty() && !options.json) print(trials_head());
        print(options.json ? json_line(options, trial) : table_line(options, trial));
        trials.push_back(trial);
        ended(trial.run);
    });
    if (trials.size() > 1 && !options.json) print(trials_summary(trials));
    return outcome;
}

// Leaves an existing file as it is, and no new one behind.
bool can_write(const std::string& path) {
    std::error_code ignored;
    const bool existed = std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
    if (!std::ofstream{path, std::ios::app}) return false;
    if (!existed) std::filesystem::remove(path, ignored);
    return true;
}

int fail_to_plot(Code code, const std::string& path) {
    return fail({code, "--plot: cannot write " + path + ": " + std::strerror(errno)});
}

int bench(const Options& options) {
    const bool plotted = !options.plot.empty();
    if (plotted && !can_write(options.plot)) return fail_to_plot(Code::invalid_argument, options.plot);

    Plot plot;
    bool all_sound = true;
    const auto run_all = options.workload == Workload::failover ? bench_failover : bench_cluster;
    const auto outcome = run_all(options, [&](const Run& run) {
        warn_of_backlog(options, run);
        all_sound = sound(run) && all_sound;
        plot.add(run);
    });
    if (!outcome.ok()) return fail(outcome.error());
    if (plotted && !(std::ofstream{options.plot} << plot.svg(options) << std::flush))
        return fail_to_plot(Code::io, options.plot);
    return all_sound ? 0 : exit_failure;
}

}  // namespace
}  // namespace kvbus::bench

int main(int argc, char** argv) {
    const auto parsed = kvbus::bench::parse_options(argc, argv);
    if (const int* exit_code = std::get_if<int>(&parsed)) return *exit_code;
    return kvbus::bench::bench(std::get<kvbus::bench::Options>(parsed));
}
