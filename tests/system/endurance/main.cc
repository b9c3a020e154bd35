// endurance_test: three nodes under constant writes, while something around them goes wrong for as long as it
// is told. Writes go on, no node ends, and none takes much more memory than before.
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "system/endurance/trouble.h"
#include "system/harness/program.h"
#include "system/harness/steady_writes.h"
#include "system/harness/table.h"
#include "system/longevity/figures.h"

namespace {

using namespace kvbus;
using namespace kvbus::endurance;
using namespace std::chrono_literals;

struct Options {
    std::vector<std::string> names;
    int seconds = 600;
    int interval_us = 1000;
    int wait_max_ms = 2000;
    int growth_max = 256;
};

void add_options(CLI::App& app, Options& options) {
    std::string all;
    std::vector<std::string> names;
    for (const Kind& kind : kinds()) {
        all += "\n" + kind.name + ": " + kind.description;
        names.push_back(kind.name);
    }
    app.add_option("trouble", options.names, "One after the other (default: all)" + all)
        ->check(CLI::IsMember(names));
    app.add_option("--seconds", options.seconds, "Of each")->capture_default_str();
    app.add_option("--interval-us", options.interval_us, "A write is asked for so often")
        ->capture_default_str();
    app.add_option("--wait-max-ms", options.wait_max_ms, "Fail when a write waits longer for its answer")
        ->capture_default_str();
    app.add_option("--growth-max", options.growth_max,
                   "Fail when a node takes so many MiB more than before the trouble")
        ->capture_default_str();
}

// Of the node that takes most.
std::uint64_t memory_of(harness::Cluster& cluster) {
    std::uint64_t most = 0;
    for (int node = 0; node < cluster.size(); ++node)
        if (cluster.runs(node)) most = std::max(most, longevity::memory_of(cluster.pid(node)).now);
    return most;
}

bool endure(const Kind& kind, const Options& options, const harness::TestDir& dir) {
    harness::TestDir own(kind.name, dir);
    const auto trouble = kind.make(own);
    auto cluster_options = trouble->options();
    // What is kept of the past would grow for minutes, whatever else goes on.
    cluster_options.flags.insert(cluster_options.flags.end(), {"--history-bytes", "8MiB"});
    harness::Cluster cluster(own, cluster_options);
    trouble->prepare(cluster);
    cluster.start_all();
    harness::SteadyWrites load(
        cluster.endpoints(),
        {.interval = std::chrono::microseconds{options.interval_us}, .keys = 1000, .value_bytes = 256});
    load.go_on_for(std::min<Duration>(20s, std::chrono::seconds{options.seconds} / 2));
    trouble->begin(cluster);
    const std::uint64_t before = memory_of(cluster);
    load.take();

    std::uint64_t most = 0;
    const Instant end = monotonic_now() + std::chrono::seconds{options.seconds};
    while (monotonic_now() < end) {
        trouble->go_on(cluster);
        load.go_on_for(100ms);
        most = std::max(most, memory_of(cluster));
    }
    load.stop();  // before the trouble ends, which would release blocked writes
    const harness::WriteTally tally = load.take();
    trouble->end(cluster);
    for (int node = 0; node < cluster.size(); ++node)
        cluster.must_run(node);
    cluster.wait_for_agreement();
    const std::uint64_t lost = load.lost({.endpoints = cluster.endpoints()});

    const std::uint64_t growth = (most - std::min(before, most)) >> 20;
    const bool good = tally.acknowledged > 0 && to_milliseconds(tally.longest) <= options.wait_max_ms &&
                      growth <= static_cast<std::uint64_t>(options.growth_max) && tally.others == 0 &&
                      lost == 0;
    std::printf("%-12s %6d s %9llu %7llu %5llu %s %8llu MiB %8llu MiB  %s\n", kind.name.c_str(),
                options.seconds, static_cast<unsigned long long>(tally.acknowledged),
                static_cast<unsigned long long>(tally.others), static_cast<unsigned long long>(lost),
                harness::milliseconds_text(tally.longest).c_str(),
                static_cast<unsigned long long>(before >> 20), static_cast<unsigned long long>(growth),
                good ? "good" : "FAILED");
    if (!tally.first_failure.empty()) std::printf("    a write failed: %s\n", tally.first_failure.c_str());
    std::fflush(stdout);
    if (!good) own.keep();
    return good;
}

bool run(const Options& options, const harness::TestDir& dir) {
    std::printf("%-12s %8s %9s %7s %5s %10s %12s %12s\n", "trouble", "time", "writes", "failed", "lost",
                "longest", "memory", "more");
    bool good = true;
    for (const Kind& kind : kinds()) {
        const bool is_wanted = options.names.empty() || std::ranges::count(options.names, kind.name) > 0;
        if (is_wanted) good = endure(kind, options, dir) && good;
    }
    return good;
}

}  // namespace

int main(int argc, char** argv) {
    return harness::run_program(
        argc, argv, "endurance",
        "Runs three nodes under constant writes while something around them goes wrong.", add_options, run);
}
