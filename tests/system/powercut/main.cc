// powercut_test: cuts the power of all nodes of a cluster at once, at all times of their life, and checks
// that they start again with all that they acknowledged.
#include <array>
#include <atomic>
#include <cstdio>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "base/random.h"
#include "system/harness/program.h"
#include "system/harness/table.h"
#include "system/powercut/kernel.h"
#include "system/powercut/kernel_lives.h"
#include "system/powercut/lives.h"

namespace {

using namespace kvbus;
using namespace kvbus::powercut;

struct Options {
    int cuts = 3000;
    int clusters = 4;
    std::uint64_t seed = random_seed();
    bool is_strict = false;
    bool in_kernel = false;
};

void add_options(CLI::App& app, Options& options) {
    app.add_option("--cuts", options.cuts, "Power cuts in all")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
    app.add_option("--clusters", options.clusters, "So many at a time, of three nodes each")
        ->check(CLI::Range(1, 64))
        ->capture_default_str();
    app.add_option("--seed", options.seed, "Of the choice of moments, and of what is lost (default: random)");
    app.add_flag("--strict", options.is_strict,
                 "Of new and renamed files keep only those that an fsync of their directory vouches for");
    app.add_flag(
        "--kernel", options.in_kernel,
        "Run each cluster in a Linux of its own with a real ext4, and kill that: some seconds a cut. Takes "
        "root and Debian's user-mode-linux; status 77 without them");
}

// Clusters in threads of their own, until there were enough cuts, or one fails.
class Fleet {
  public:
    Fleet(const Options& options, const harness::TestDir& dir) : options_(options), dir_(dir) {}

    bool run() {
        std::vector<std::thread> threads;
        threads.reserve(static_cast<std::size_t>(options_.clusters));
        for (int number = 0; number < options_.clusters; ++number)
            threads.emplace_back([this, number] { run_cluster(number); });
        for (std::thread& thread : threads)
            thread.join();
        print();
        return !has_failed_;
    }

  private:
    void run_cluster(int number) {
        harness::TestDir dir("cluster" + std::to_string(number + 1), dir_);
        const std::uint64_t seed = options_.seed + static_cast<std::uint64_t>(number);
        if (options_.in_kernel) {
            KernelLives lives(dir, seed);
            run_lives(lives, dir);
        } else {
            Lives lives(dir, seed, options_.is_strict);
            run_lives(lives, dir);
        }
    }

    template <class AnyLives>
    void run_lives(AnyLives& lives, harness::TestDir& dir) {
        try {
            while (!has_failed_ && begun_++ < options_.cuts) {
                lives.live();
                count_cut();
            }
        } catch (const harness::Failure& failure) {
            has_failed_ = true;
            dir.keep();
            const std::lock_guard lock(mutex_);
            std::printf("FAILED after %d cuts: %s\n%s", cuts_, failure.what(), dir.account().c_str());
        }
        const std::lock_guard lock(mutex_);
        add(lives.figures());
    }

    void count_cut() {
        constexpr int told_every = 100;
        const std::lock_guard lock(mutex_);
        if (++cuts_ % told_every != 0) return;
        std::printf("%5d/%d  %5lld s\n", cuts_, options_.cuts, seconds());
        std::fflush(stdout);
    }

    void add(const Figures& more) {
        for (std::size_t i = 0; i < rows.size(); ++i)
            sums_[i] += more.*rows[i].figure;
    }

    void print() const {
        std::vector<std::pair<std::string, std::string>> table;
        for (std::size_t i = 0; i < rows.size(); ++i) {
            if (rows[i].is_of_kernel || !options_.in_kernel)
                table.emplace_back(rows[i].name, std::to_string(sums_[i]));
        }
        table.emplace_back("time", std::to_string(seconds()) + " s");
        harness::print_rows(table);
    }

    [[nodiscard]] long long seconds() const { return to_milliseconds(monotonic_now() - begin_) / 1000; }

    struct Row {
        const char* name;
        std::uint64_t Figures::*figure;
        bool is_of_kernel;  // known of nodes in a kernel of their own, too
    };
    static constexpr std::array rows = {
        Row{"power cuts", &Figures::cuts, true},
        Row{"  in a first start", &Figures::in_first_start, true},
        Row{"  in a later start", &Figures::before_serving, true},
        Row{"starts that met a half-written record", &Figures::torn_records, true},
        Row{"  in a segment", &Figures::torn_segments, false},
        Row{"starts that met a half-written snapshot", &Figures::torn_snapshots, false},
        Row{"snapshots received and installed", &Figures::received, false},
        Row{"nodes that joined", &Figures::joins, false},
        Row{"nodes that were removed", &Figures::removals, false},
        Row{"acknowledged writes", &Figures::acknowledged, true},
    };

    const Options& options_;
    const harness::TestDir& dir_;
    const Instant begin_ = monotonic_now();
    std::atomic<int> begun_ = 0;
    std::atomic<bool> has_failed_ = false;
    std::mutex mutex_;
    int cuts_ = 0;
    std::array<std::uint64_t, rows.size()> sums_{};
};

bool run(const Options& options, harness::TestDir& dir) {
    if (const auto missing = options.in_kernel ? Kernel::missing() : std::nullopt)
        throw harness::Skipped("no kernel to cut the power of: " + *missing);
    std::printf("%d power cuts of %d clusters, seed %llu, in %s\n", options.cuts, options.clusters,
                static_cast<unsigned long long>(options.seed), dir.path().c_str());
    return Fleet(options, dir).run();
}

}  // namespace

int main(int argc, char** argv) {
    // How --kernel starts this program in there.
    if (argc == 3 && std::string_view(argv[1]) == "--inside") return live_inside(argv[2]);
    return harness::run_program(
        argc, argv, "powercut",
        "Cuts the power of all nodes of a cluster at once, again and again, and checks that they "
        "start with all that they acknowledged.",
        add_options, run);
}
