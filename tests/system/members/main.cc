// members_test: a cluster under constant writes whose nodes are all replaced, one by one, which then grows to
// five and shrinks to three. Nothing acknowledged may be lost, and writes never stop for long.
#include <cstdio>
#include <functional>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "system/harness/cluster.h"
#include "system/harness/program.h"
#include "system/harness/steady_writes.h"
#include "system/harness/table.h"
#include "system/members/machines.h"

namespace {

using namespace kvbus;

constexpr int founders = 3, joiners = 5;

struct Options {
    int interval_us = 1000;
    int pause_max_ms = 0;  // 0: any is good
    int machines = 0;      // 0: not asked for
};

void add_options(CLI::App& app, Options& options) {
    app.add_option("--interval-us", options.interval_us, "A write is asked for so often")
        ->check(CLI::Range(100, 1'000'000))
        ->capture_default_str();
    app.add_option("--pause-max-ms", options.pause_max_ms,
                   "Fail when no write is acknowledged for so long (default: print only)");
    app.add_option(
           "--machines", options.machines,
           "Instead, replace so many one after the other, under programs that know the first five only")
        ->check(CLI::Range(1, 1000));
}

class Changes {
  public:
    Changes(const Options& options, const harness::TestDir& dir)
        : options_(options), cluster_(dir, {.nodes = founders, .joiners = joiners}) {
        cluster_.start_all();
        writes_.emplace(cluster_.endpoints(),
                        harness::WriteLoad{std::chrono::microseconds{options.interval_us}});
    }

    bool run() {
        std::printf("%-24s %10s %8s %8s %14s %12s\n", "", "took", "writes", "failed", "longest pause", "p99");
        for (int node = 0; node < founders; ++node)
            replace(node, founders + node);
        for (const int node : {6, 7})
            add(node);
        for (const int node : {3, 6})
            remove(node);
        writes_->stop();
        return check();
    }

  private:
    static std::string name(int node) { return harness::Cluster::name(node); }

    void kvctl(std::vector<std::string> arguments) {
        arguments.insert(arguments.begin(), {harness::kvctl_path(), "--endpoints", cluster_.endpoint_list(),
                                             "--command-timeout", "20s"});
        const auto finished = harness::run({arguments}, harness::patience);
        if (finished.status() != 0) throw harness::Failure("kvctl " + arguments.back() + ": " + finished.err);
    }

    void stage(const std::string& what, const std::function<void()>& change) {
        (void)writes_->take();
        change();
        const harness::WriteTally stretch = writes_->take();
        longest_ = std::max(longest_, stretch.pause_max);
        others_ += stretch.others;
        std::printf("%-24s %10s %8llu %8llu %14s %12s\n", what.c_str(),
                    harness::milliseconds_text(stretch.lasted).c_str(),
                    static_cast<unsigned long long>(stretch.acknowledged),
                    static_cast<unsigned long long>(stretch.others),
                    harness::milliseconds_text(stretch.pause_max).c_str(),
                    harness::milliseconds_text(stretch.p99).c_str());
        std::fflush(stdout);
    }

    void replace(int old_node, int new_node) {
        stage("replace " + name(old_node) + " by " + name(new_node), [&] {
            cluster_.start(new_node);
            kvctl({"member", "replace", name(old_node), name(new_node)});
            expect_removed(old_node);
        });
    }

    void add(int node) {
        stage("add " + name(node), [&] {
            cluster_.start(node);
            cluster_.wait_until_voting(node);
        });
    }

    void remove(int node) {
        stage("remove " + name(node), [&] {
            kvctl({"member", "remove", name(node)});
            expect_removed(node);
        });
    }

    // It says so, and ends by itself.
    void expect_removed(int node) {
        constexpr int exit_configuration = 3;
        const auto ending = cluster_.wait_for_ending(node);
        if (ending.status != exit_configuration)
            throw harness::Failure(name(node) + " was removed, and " + harness::describe(ending));
    }

    bool check() {
        cluster_.wait_for_agreement();
        std::uint64_t lost = 0, asked = 0;
        for (int node = 0; node < cluster_.size(); ++node) {
            if (!cluster_.runs(node)) continue;
            lost += writes_->lost({.endpoints = {cluster_.client_url(node)}, .stay_on_endpoints = true});
            ++asked;
        }
        harness::print_rows({{"longest pause", harness::milliseconds_text(longest_)},
                             {"writes acknowledged", std::to_string(writes_->acknowledged())},
                             {"writes that failed", std::to_string(others_)},
                             {"nodes asked in the end", std::to_string(asked)},
                             {"acknowledged writes lost", std::to_string(lost)}});
        const bool is_quick =
            options_.pause_max_ms == 0 || longest_ <= std::chrono::milliseconds{options_.pause_max_ms};
        if (!is_quick) std::printf("FAILED: writes stopped for more than %d ms\n", options_.pause_max_ms);
        if (lost > 0) std::printf("FAILED: acknowledged writes are lost\n");
        if (asked != founders) std::printf("FAILED: %d nodes should be left\n", founders);
        return is_quick && lost == 0 && asked == founders;
    }

    const Options& options_;
    harness::Cluster cluster_;
    std::optional<harness::SteadyWrites> writes_;
    Duration longest_{};
    std::uint64_t others_ = 0;
};

bool run(const Options& options, harness::TestDir& dir) {
    return options.machines > 0 ? members::outlive_machines(dir, options.machines)
                                : Changes(options, dir).run();
}

}  // namespace

int main(int argc, char** argv) {
    return harness::run_program(
        argc, argv, "members",
        "Replaces all nodes of a cluster under constant writes, then adds two and removes two.", add_options,
        run);
}
