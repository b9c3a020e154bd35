#include "kvbench/run.h"

#include <algorithm>
#include <cstdio>
#include <thread>
#include <utility>

#include <unistd.h>

#include "base/clock.h"
#include "kvbench/leases.h"
#include "kvbench/watchers.h"

namespace kvbus::bench {
namespace {

constexpr Duration second = std::chrono::seconds{1};
constexpr std::uint32_t preload_clients = 256;
constexpr std::uint64_t preload_bytes = 16 << 20;  // in flight; a client refuses calls above 64 MiB
constexpr Duration event_patience = std::chrono::seconds{5};

// A line on stderr that is written over once a second, when a person is looking.
class Progress {
  public:
    explicit Progress(std::string_view what) : what_(what), shown_(isatty(STDERR_FILENO) == 1) {}
    ~Progress() {
        if (shown_) std::fputs("\r\033[K", stderr);
    }
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;

    void say(const std::string& text) const {
        if (shown_)
            std::fprintf(stderr, "\r\033[K%.*s: %s", static_cast<int>(what_.size()), what_.data(),
                         text.c_str());
    }

    void show(std::string_view phase, std::uint64_t completed) {
        say(std::string{phase} + ", " + std::to_string(completed - last_) + " ops/s");
        last_ = completed;
    }

  private:
    std::string_view what_;
    bool shown_;
    std::uint64_t last_ = 0;
};

// Returns when `span` has passed or the operations have run out.
void let_run(Load& load, Duration span, Progress& progress, std::string_view phase) {
    const Instant until = monotonic_now() + span;
    for (Duration left = span; left > Duration{}; left = until - monotonic_now()) {
        if (load.drained(std::min(left, second))) return;
        progress.show(phase, load.completed());
    }
}

// Returns when the watchers have all events of so many puts, or get no more.
void await_events(const Watchers& watchers, std::uint64_t puts, Progress& progress) {
    Instant last_arrival = monotonic_now();
    for (auto missing = watchers.missing(puts);
         missing > 0 && monotonic_now() - last_arrival < event_patience;) {
        progress.say("waiting for " + std::to_string(missing) + " events");
        std::this_thread::sleep_for(std::chrono::milliseconds{50});
        const auto before = std::exchange(missing, watchers.missing(puts));
        if (missing < before) last_arrival = monotonic_now();
    }
}

ClientOptions connection_to(const std::string& url, const Options& options) {
    return {.endpoints = {url},
            .in_flight_max = connection_clients_max,
            .stay_on_endpoints = true,
            .keys = options.key_file};
}

Plan plan_for(const Cluster& cluster, const Options& options) {
    const auto targets =
        options.target == Target::all ? cluster.urls() : std::vector{cluster.urls()[cluster.leader()]};
    const auto connections = options.connections > 0
                                 ? options.connections
                                 : std::min(static_cast<std::uint32_t>(targets.size()), options.clients);
    Plan plan = plan_of(options);
    for (std::uint32_t i = 0; i < connections; ++i)
        plan.connections.push_back(connection_to(targets[i % targets.size()], options));
    return plan;
}

// Takes the load through warm-up and window, until its last operation has ended.
Result<Run> drive(Load& load, Window& window, Cluster& cluster, const Options& options, Progress& progress) {
    const bool until_loaded = options.workload == Workload::load;
    Run run{.leader = cluster.leader()};
    if (!until_loaded) {
        load.start();
        let_run(load, options.warm_up, progress, "warming up");
    }
    // At both edges the nodes are asked first, so that their windows are as long as ours.
    auto before = cluster.status();
    const Instant began = monotonic_now();
    const Duration cpu_began = process_cpu_time();
    window.begin(began);
    if (until_loaded) load.start();
    let_run(load, until_loaded ? never - began : options.seconds, progress, "measuring");
    auto after = cluster.status();
    window.end(monotonic_now());
    run.elapsed = window.length();
    run.client_cpu = process_cpu_time() - cpu_began;

    load.stop();
    while (!load.drained(second))
        progress.show("waiting for the last operations", load.completed());
    if (!before.ok()) return before.error();
    if (!after.ok()) return after.error();
    run.before = std::move(*before);
    run.after = std::move(*after);
    run.tally = load.finish();
    return run;
}

}  // namespace

Result<Run> measure(Cluster& cluster, const Options& options) {
    Progress progress{name_of(options.workload)};
    Plan plan = plan_for(cluster, options);
    Window window;
    if (!options.plot.empty())
        window.keep_timeline(options.workload == Workload::load ? second : options.seconds);

    Leases leases{cluster.client()};
    std::optional<Watchers> watchers;
    if (options.workload == Workload::lock || options.workload == Workload::watch) {
        progress.say("granting leases");
        const auto revision = leases.grant(options.workload == Workload::lock ? options.clients : 1);
        if (!revision.ok()) return revision.error();
        plan.prefix = unique_prefix(options.prefix + "kvbench/");
        plan.leases = leases.ids();
        if (options.workload == Workload::watch) watchers.emplace(plan, options.watchers, *revision, window);
    }

    Window unmeasured;  // for the puts that only feed the watchers
    Load load{plan, watchers ? unmeasured : window};
    auto run = drive(load, window, cluster, options, progress);
    if (!run.ok()) return run;
    if (watchers) {
        await_events(*watchers, load.completed(), progress);
        run->tally.add(watchers->finish(load.completed()));
    }
    run->connections = static_cast<std::uint32_t>(plan.connections.size());
    run->samples = window.samples();
    return run;
}

Result<void> preload(Cluster& cluster, const Options& options) {
    const auto there = cluster.holds(options.prefix, options.keys, options.value_size);
    if (!there.ok()) return there.error();
    if (*there) return {};

    Plan plan{.workload = Workload::load,
              .connections = {connection_to(cluster.urls()[cluster.leader()], options)},
              .clients = static_cast<std::uint32_t>(
                  std::min<std::uint64_t>(preload_clients, preload_bytes / (options.value_size + 1))),
              .prefix = options.prefix,
              .keys = options.keys,
              .value_size = options.value_size};
    Progress progress{"loading the keys"};
    Window unmeasured;
    Load load{std::move(plan), unmeasured};
    load.start();
    while (!load.drained(second))
        progress.show("first write of each", load.completed());
    const Tally tally = load.finish();
    if (tally.errors > 0)
        return Error{Code::unavailable, "cannot load the keys: " + std::to_string(tally.errors) + " of " +
                                            std::to_string(options.keys) + " writes failed, the first with " +
                                            tally.first_error};
    return {};
}

}  // namespace kvbus::bench
