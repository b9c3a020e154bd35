// join_bench: a new node joins a cluster that is full and under load: how long it takes until it votes, what
// is transferred, and what the writes meanwhile notice. With --kill, the leader dies twice and the new node
// once in the middle of the transfer.
#include <algorithm>
#include <cstdio>
#include <string>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "system/harness/cluster.h"
#include "system/harness/program.h"
#include "system/harness/steady_writes.h"
#include "system/harness/table.h"
#include "system/longevity/figures.h"
#include "system/longevity/writes.h"
#include "system/members/slow_line.h"

namespace {

using namespace kvbus;
using members::move_to_own_network, members::slow_down;

constexpr int newcomer = 3;

struct Options {
    std::uint64_t keys = 1'000'000;
    std::uint32_t value_bytes = 256;
    int interval_us = 1000;
    int seconds = 10;
    double p99_factor_max = 0;  // 0: any is good
    bool kill = false;
    int megabits = 0;  // 0: as much as the machine has
};

void add_options(CLI::App& app, Options& options) {
    app.add_option("--keys", options.keys, "Keys in the cluster")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
    app.add_option("--value-bytes", options.value_bytes, "Of each value")->capture_default_str();
    app.add_option("--interval-us", options.interval_us, "A write is asked for so often")
        ->check(CLI::Range(100, 1'000'000))
        ->capture_default_str();
    app.add_option("--seconds", options.seconds, "Measured before the node joins, after as many of rest")
        ->capture_default_str();
    app.add_option("--p99-factor-max", options.p99_factor_max,
                   "Fail when the p99 of writes grows by more meanwhile (default: print only)");
    app.add_flag("--kill", options.kill,
                 "kill -9 of the leader, twice, and of the new node, in the transfer");
    app.add_option("--megabits", options.megabits,
                   "The new node is behind a line of so many a second. Takes root; status 77 without")
        ->check(CLI::PositiveNumber);
}

// Reads the new node's own map all the while: at each revision it has as many keys as had been written then,
// one a revision.
class Reader {
  public:
    Reader(const std::string& endpoint, std::uint64_t keys)
        : keys_(keys),
          client_({.endpoints = {endpoint},
                   .timeout = std::chrono::milliseconds{300},
                   .stay_on_endpoints = true}) {}

    void look() {
        const auto count =
            client_.get("key:", {.range_end = prefix_end("key:"), .serializable = true, .count_only = true});
        if (!count.ok()) return;
        ++looks_;
        const std::uint64_t written = std::min(count->header.revision.value - 1, keys_);
        if (count->count != written) halves_.push_back(count->count);
    }
    [[nodiscard]] std::uint64_t looks() const { return looks_; }
    [[nodiscard]] const std::vector<std::uint64_t>& halves() const { return halves_; }

  private:
    std::uint64_t keys_;
    Client client_;
    std::uint64_t looks_ = 0;
    std::vector<std::uint64_t> halves_;
};

// Until the new node has more chunks of the snapshot on its disk than before, and does not vote yet.
void wait_for_transfer(harness::Cluster& cluster, std::uint64_t more_than, Reader& reader) {
    harness::wait_for("a transfer to be under way", harness::patience, [&]() -> std::string {
        reader.look();
        const std::uint64_t disk = longevity::disk_of(cluster.data_dir(newcomer));
        return disk > more_than ? "" : "the new node has " + std::to_string(disk >> 20) + " MiB";
    });
}

// Nothing of a state that is not whole is ever served: the key that was written last, and its neighbours, are
// there as soon as anything is.
void disturb(harness::Cluster& cluster, Reader& reader) {
    constexpr std::uint64_t some = 40 << 20;
    for (int i = 0; i < 2; ++i) {
        wait_for_transfer(cluster, some, reader);
        const int leader = cluster.wait_for_leader().node;
        std::printf("kill -9 of %s, which leads\n", harness::Cluster::name(leader).c_str());
        cluster.kill(leader);
        cluster.start(leader);
        cluster.wait_until_serving(leader);
    }
    wait_for_transfer(cluster, some, reader);
    std::printf("kill -9 of %s, which receives\n", harness::Cluster::name(newcomer).c_str());
    cluster.kill(newcomer);
    cluster.start(newcomer);
}

void pass(int seconds) {
    const Instant end = monotonic_now() + std::chrono::seconds{seconds};
    harness::wait_for("some seconds to pass", std::chrono::seconds{seconds} + harness::patience,
                      [&] { return monotonic_now() >= end ? "" : "they have not"; });
}

bool run(const Options& options, const harness::TestDir& dir) {
    if (options.megabits > 0 && !move_to_own_network()) throw harness::Skipped("a slow line takes root");
    harness::Cluster cluster(dir, {.nodes = 3, .joiners = 1});
    if (options.megabits > 0) slow_down(cluster.peer_url(newcomer), options.megabits);
    cluster.start_all();
    const Duration loading =
        longevity::Writes(cluster.endpoints(), options.keys, options.value_bytes).write(options.keys);
    std::printf("%llu keys of %u bytes written in %.1f s\n", static_cast<unsigned long long>(options.keys),
                options.value_bytes, static_cast<double>(loading.count()) / 1e9);
    cluster.wait_for_agreement();

    harness::SteadyWrites writes(cluster.endpoints(), {std::chrono::microseconds{options.interval_us}});
    pass(options.seconds);  // what the load left to do is done by then
    (void)writes.take();
    pass(options.seconds);
    const harness::WriteTally before = writes.take();
    const std::uint64_t term = cluster.wait_for_leader().term;

    Reader reader(cluster.client_url(newcomer), options.keys);
    const Instant begun = monotonic_now();
    cluster.start(newcomer);
    if (options.kill) disturb(cluster, reader);
    cluster.wait_until_voting(newcomer, [&] { reader.look(); });
    const Duration joined = monotonic_now() - begun;
    const harness::WriteTally during = writes.take();
    writes.stop();
    const std::uint64_t elections = cluster.wait_for_leader().term - term;
    cluster.wait_until_caught_up(newcomer);
    reader.look();
    const std::uint64_t lost =
        writes.lost({.endpoints = {cluster.client_url(newcomer)}, .stay_on_endpoints = true});

    const auto status = cluster.status(newcomer);
    const double factor = static_cast<double>(during.p99.count()) / static_cast<double>(before.p99.count());
    char factor_text[32];
    std::snprintf(factor_text, sizeof factor_text, "%.2f", factor);
    harness::print_rows(
        {{"until the new node votes", harness::milliseconds_text(joined)},
         {"snapshot received", status.ok() ? std::to_string(status->snapshot_bytes >> 20) + " MiB" : "?"},
         {"writes before, p50 / p99",
          harness::milliseconds_text(before.median) + " /" + harness::milliseconds_text(before.p99)},
         {"writes meanwhile, p50 / p99",
          harness::milliseconds_text(during.median) + " /" + harness::milliseconds_text(during.p99)},
         {"p99 grew by a factor of", factor_text},
         {"longest pause meanwhile", harness::milliseconds_text(during.pause_max)},
         {"elections meanwhile", std::to_string(elections)},
         {"reads of the new node", std::to_string(reader.looks())},
         {"of half a state", std::to_string(reader.halves().size())},
         {"acknowledged writes lost", std::to_string(lost)}});
    const bool is_smooth = options.p99_factor_max == 0 || factor <= options.p99_factor_max;
    if (!is_smooth) std::printf("FAILED: more than %.2f\n", options.p99_factor_max);
    if (!reader.halves().empty())
        std::printf("FAILED: a state with %llu keys was served\n",
                    static_cast<unsigned long long>(reader.halves()[0]));
    if (lost > 0) std::printf("FAILED: acknowledged writes are lost\n");
    const bool is_calm = options.kill || elections == 0;
    if (!is_calm) std::printf("FAILED: the leader did not last\n");
    return is_smooth && is_calm && reader.halves().empty() && lost == 0;
}

}  // namespace

int main(int argc, char** argv) {
    return harness::run_program(argc, argv, "join",
                                "Fills a three-node cluster, and has a fourth node join it under writes.",
                                add_options, run);
}
