#include "kvbench/failover.h"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <future>
#include <thread>

#include "base/clock.h"
#include "base/random.h"
#include "kvbench/local_cluster.h"

namespace kvbus::bench {
namespace {

constexpr std::chrono::seconds recovery_timeout{30};
constexpr std::chrono::milliseconds election_poll{1}, idle_poll{10};

std::atomic<bool> interrupted{false};  // Global for the signal handler.

struct Leader {
    std::size_t node = 0;
    std::uint64_t term = 0;
};

Result<void> pause_for(Duration span) {
    const Instant until = monotonic_now() + span;
    for (Duration left = span; left > Duration{} && !interrupted; left = until - monotonic_now())
        std::this_thread::sleep_for(std::min<Duration>(left, idle_poll));
    if (interrupted) return Error{Code::closed, "interrupted"};
    return {};
}

Error recovery_timeout_error(const std::string& what) {
    return {Code::timeout, what + " within " + std::to_string(recovery_timeout.count()) + " s"};
}

// Waits until all nodes follow one leader and have applied its whole log.
Result<void> await_agreement(LocalCluster& cluster, Client& observer) {
    for (const Instant until = monotonic_now() + recovery_timeout; monotonic_now() < until;) {
        if (const auto paused = pause_for(idle_poll); !paused.ok()) return paused.error();
        if (const auto running = cluster.check_running(); !running.ok()) return running.error();
        std::vector<EndpointStatus> nodes;
        for (const std::string& url : cluster.urls())
            if (auto node = observer.status(url); node.ok()) nodes.push_back(std::move(*node));
        const auto leader = std::ranges::find(nodes, "leader", &EndpointStatus::role);
        if (nodes.size() < LocalCluster::size || leader == nodes.end()) continue;
        const auto follows = [&](const EndpointStatus& node) {
            return node.header.leader == leader->header.node && node.applied == leader->last;
        };
        if (std::ranges::all_of(nodes, follows)) return {};
    }
    return recovery_timeout_error("the nodes did not agree on a leader");
}

// Waits for a node that leads in a term after that of `failed`, whose node is not asked.
Result<Leader> await_leader(const LocalCluster& cluster, Client& observer,
                            Leader failed = {.node = LocalCluster::size}) {
    const auto urls = cluster.urls();
    for (const Instant until = monotonic_now() + recovery_timeout; monotonic_now() < until;) {
        for (std::size_t node = 0; node < urls.size(); ++node) {
            if (node == failed.node) continue;
            const auto status = observer.status(urls[node]);
            if (status.ok() && status->role == "leader" && status->header.term > failed.term)
                return Leader{node, status->header.term};
        }
        if (const auto paused = pause_for(election_poll); !paused.ok()) return paused.error();
    }
    return recovery_timeout_error("no node became leader");
}

// Returns the time of the first write acknowledged after `term`. The old leader may still answer briefly.
Result<Instant> await_write(Client& writer, std::uint64_t term) {
    for (const Instant until = monotonic_now() + recovery_timeout; monotonic_now() < until && !interrupted;) {
        const auto put = writer.put("probe", "");
        if (put.ok() && put->header.term > term) return monotonic_now();
    }
    return recovery_timeout_error("no write was acknowledged");
}

// Signals the leader, and times the recovery.
Result<Trial> fail_leader(const LocalCluster& cluster, Leader leader, Fault fault, Client& observer,
                          Client& writer) {
    const Instant failed = monotonic_now();
    cluster.signal(leader.node, fault == Fault::kill ? SIGKILL : SIGSTOP);
    auto write = std::async(std::launch::async, [&] { return await_write(writer, leader.term); });
    const auto successor = await_leader(cluster, observer, leader);
    const Instant elected = monotonic_now();
    if (!successor.ok()) return successor.error();
    const auto written = write.get();
    if (!written.ok()) return written.error();
    // A write proves that there is a leader, also before the next poll has seen it.
    return Trial{.new_leader = std::min(elected, *written) - failed,
                 .next_write = *written - failed,
                 .terms = successor->term - leader.term};
}

Result<Trial> run_trial(LocalCluster& cluster, const Options& options) {
    Client observer{{.endpoints = cluster.urls(), .timeout = std::chrono::milliseconds{500}}};
    if (const auto agreed = await_agreement(cluster, observer); !agreed.ok()) return agreed.error();
    Client writer{{.endpoints = cluster.urls()}};
    if (const auto connected = await_write(writer, 0); !connected.ok()) return connected.error();

    Plan plan = plan_of(options);
    plan.connections.assign(std::max(options.connections, 1U),
                            {.endpoints = cluster.urls(), .in_flight_max = connection_clients_max});
    Window window;
    if (!options.plot.empty()) window.keep_timeline(options.seconds);
    Load load{plan, window};
    load.start();
    if (const auto paused = pause_for(options.warm_up); !paused.ok()) return paused.error();

    // The fault comes at a random moment, so that it is not in step with the heartbeats.
    const Duration before_fault =
        options.seconds * static_cast<int>(Random{random_seed()}.between(400, 600)) / 1000;
    window.begin(monotonic_now());
    if (const auto paused = pause_for(before_fault); !paused.ok()) return paused.error();
    const auto leader = await_leader(cluster, observer);
    if (!leader.ok()) return leader.error();
    auto trial = fail_leader(cluster, *leader, options.fault, observer, writer);
    if (!trial.ok()) return trial;
    if (const auto paused = pause_for(options.seconds - before_fault); !paused.ok()) return paused.error();
    window.end(monotonic_now());

    trial->run = {.elapsed = window.length(), .tally = load.finish(), .samples = window.samples()};
    if (const auto restarted = cluster.restart(leader->node); !restarted.ok()) return restarted.error();
    return trial;
}

}  // namespace

Result<void> run_trials(const Options& options, const std::function<void(const Trial&)>& report) {
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE})
        std::signal(number, [](int) { interrupted = true; });
    std::signal(SIGCHLD, SIG_DFL);  // if it were ignored, a dead node's pid could be reused at once
    LocalCluster cluster{options.kvd, options.base_port};
    if (auto started = cluster.start(); !started.ok()) return started;
    for (std::uint32_t i = 0; i < options.runs; ++i) {
        const auto trial = run_trial(cluster, options);
        if (!trial.ok()) return trial.error();
        report(*trial);
    }
    return {};
}

}  // namespace kvbus::bench
