// failover_test: how long writes stop when the leader dies. Default timeouts, loopback, one write every few
// milliseconds through the client library.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "system/harness/cluster.h"
#include "system/harness/program.h"
#include "system/harness/steady_writes.h"
#include "system/harness/table.h"

namespace {

using namespace kvbus;

struct Options {
    int trials = 20;
    int interval_ms = 3;
    int at_most_ms = 0;  // 0: any time is good
    int median_at_most_ms = 0;
    bool no_election_timeout = false;
};

void add_options(CLI::App& app, Options& options) {
    app.add_option("--trials", options.trials, "Kills")->check(CLI::PositiveNumber)->capture_default_str();
    app.add_option("--interval-ms", options.interval_ms, "A write is asked for so often")
        ->check(CLI::Range(1, 1000))
        ->capture_default_str();
    app.add_option("--at-most-ms", options.at_most_ms,
                   "Fail when a trial takes longer (default: print only)");
    app.add_option("--median-at-most-ms", options.median_at_most_ms, "The same for the median of all trials");
    app.add_flag("--no-election-timeout", options.no_election_timeout,
                 "Fail unless the nodes notice the leader's death without waiting for a timeout");
}

struct Trial {
    int killed = 0;
    int next = 0;      // the leader afterwards
    Duration write{};  // from the kill to the return of the first write asked for after it
};

Trial measure(harness::Cluster& cluster, harness::SteadyWrites& stream) {
    const auto leader = cluster.wait_for_leader();
    Trial trial{.killed = leader.node};
    const Instant since = monotonic_now();
    cluster.kill(trial.killed);
    harness::wait_for("a write after the kill", harness::patience, [&]() -> std::string {
        return stream.first_acknowledged(since, leader.term) ? "" : "none is acknowledged";
    });
    trial.write = *stream.first_acknowledged(since, leader.term);
    trial.next = cluster.wait_for_leader().node;
    cluster.start(trial.killed);
    cluster.wait_until_connected(trial.killed);
    cluster.wait_until_caught_up(trial.killed);
    return trial;
}

bool is_within(const char* what, Duration time, int bound_ms) {
    if (bound_ms == 0 || time <= std::chrono::milliseconds{bound_ms}) return true;
    std::printf("FAILED: %s took longer than %d ms\n", what, bound_ms);
    return false;
}

bool run(const Options& options, const harness::TestDir& dir) {
    harness::Cluster cluster(dir);
    cluster.start_all();
    if (options.no_election_timeout) cluster.disable_election_timeout();
    harness::SteadyWrites stream(cluster.endpoints(),
                                 {.interval = std::chrono::milliseconds{options.interval_ms}, .keys = 1});
    std::vector<Duration> times;
    std::printf("trial  killed  next     kill to next write\n");
    for (int i = 1; i <= options.trials; ++i) {
        const auto trial = measure(cluster, stream);
        times.push_back(trial.write);
        std::printf("%5d  %-6s  %-6s %s\n", i, harness::Cluster::name(trial.killed).c_str(),
                    harness::Cluster::name(trial.next).c_str(),
                    harness::milliseconds_text(trial.write).c_str());
        std::fflush(stdout);
    }
    stream.stop();
    const harness::WriteTally counts = stream.take();
    const auto [least, most] = std::ranges::minmax(times);
    harness::print_rows({{"median", harness::milliseconds_text(harness::median(times))},
                         {"least", harness::milliseconds_text(least)},
                         {"most", harness::milliseconds_text(most)},
                         {"writes acknowledged", std::to_string(counts.acknowledged)},
                         {"writes not acknowledged", std::to_string(counts.others)}});
    cluster.wait_for_agreement();
    return is_within("a trial", most, options.at_most_ms) &&
           is_within("the median trial", harness::median(times), options.median_at_most_ms);
}

}  // namespace

int main(int argc, char** argv) {
    return harness::run_program(
        argc, argv, "failover",
        "Measures the time from kill -9 of the leader to the next acknowledged write.", add_options, run);
}
