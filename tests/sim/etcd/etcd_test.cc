// Runs etcd's API and its clients on the simulator's nodes, under the faults and the load of a seed's plan.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>
#include <set>

#include <gtest/gtest.h>

#include "raft/membership.h"
#include "sim/etcd/api_process.h"
#include "sim/liveness.h"
#include "sim/members.h"
#include "sim/world.h"

namespace kvbus::sim {
namespace {

using namespace std::chrono_literals;
using Coverage = std::map<std::string, std::uint64_t>;

Plan etcd_plan(std::uint64_t seed) {
    Plan plan = draw_plan(seed);
    plan.upgrade_us = 0;  // The API is of the same release as its node.
    plan.duration_us = std::min<std::uint64_t>(plan.duration_us, 15'000'000);
    plan.think_us = std::max<std::uint64_t>(plan.think_us, 100'000);
    plan.sessions_max = Plan{}.sessions_max;
    return plan;
}

class EtcdWorld {
  public:
    EtcdWorld(std::uint64_t seed, Coverage& coverage)
        : world_(etcd_plan(seed)), clients_{cluster_, coverage} {
        cluster_.listen_for_pipes([this](NodeId from, std::string_view address, std::string frame) {
            processes_.at(from)->deliver(address, std::move(frame));
        });
    }

    // Returns the hash of the trace. Throws Violation.
    std::uint64_t run() {
        world_.start();
        while (cluster_.agenda().now() < Instant{} + std::chrono::microseconds{cluster_.plan().duration_us}) {
            advance(std::chrono::milliseconds{clients_.random.below(30)});
            const auto found =
                processes_.find(NodeId{clients_.random.between(1, cluster_.replicas().size())});
            if (found != processes_.end()) act(*found->second);
        }
        for (const auto& [node, process] : processes_)
            process->end_pressure();
        prove_liveness(cluster_);
        prove_progress();
        prove_clean_shutdown();
        check_applied_once();
        return cluster_.trace();
    }

  private:
    void advance(Duration time) {
        cluster_.run_until(cluster_.agenda().now() + time);
        clients_.coverage["crash"] +=
            std::erase_if(processes_, [](const auto& each) { return !each.second->is_alive(); });
        for (const auto& replica : cluster_.replicas()) {
            if (!replica->is_up() || processes_.contains(replica->id())) continue;
            processes_[replica->id()] = std::make_shared<ApiProcess>(clients_, *replica);
            processes_[replica->id()]->wake();
        }
    }

    void act(ApiProcess& process) {
        constexpr std::size_t calls_max = 40, usual_calls = 6;
        constexpr std::array unary{make_put,   make_put,   make_delete, make_txn,
                                   make_range, make_range, make_grant};
        Random& random = clients_.random;
        auto& calls = process.calls();
        process.wake();
        if (random.chance(0.03)) process.draw_pressure();
        if (!calls.empty() && random.chance(0.4)) calls[random.below(calls.size())]->act();
        if (!calls.empty() && random.chance(0.04)) {
            calls.erase(calls.begin() + static_cast<int>(random.below(calls.size())));
            ++clients_.coverage["abandoned"];
        }
        if (calls.size() >= calls_max) return;
        if (calls.size() < usual_calls && random.chance(0.1))
            process.start_calls(random.chance(0.7) ? make_watch : make_keep_alive);
        if (random.chance(0.005)) process.start_calls(make_range, 2 * etcd::admission::initial_reads);
        if (random.chance(0.5)) process.start_calls(unary.at(random.below(unary.size())));
    }

    // `obstacle` returns what the process still waits for, or nothing. Only members must make progress.
    void await(NodeId node, const std::function<std::string(ApiProcess&)>& obstacle) {
        for (const Instant end = cluster_.agenda().now() + 2min;; advance(100ms)) {
            if (!processes_.contains(node) || !raft::is_member(cluster_.checker().members(), node)) return;
            const std::string what = obstacle(*processes_.at(node));
            if (what.empty()) return;
            require(cluster_.agenda().now() < end,
                    "without faults, node " + std::to_string(node.value) + " still waits for " + what);
        }
    }

    void prove_progress() {
        advance(0s);
        const std::uint64_t& puts = clients_.coverage["KV/Put"];
        for (const auto& replica : cluster_.replicas()) {
            await(replica->id(), [&, enough = puts + future_revisions_max](ApiProcess& process) {
                if (puts >= enough || is_witness(cluster_.plan(), replica->id())) return "";
                process.start_calls(make_put);
                return "a put";
            });
            await(replica->id(), [revision = clients_.committed()](ApiProcess& process) {
                const auto is_owed = [&](const auto& call) { return !call->settle(revision); };
                return std::ranges::count_if(process.calls(), is_owed) > 0 ? "a reply, event or progress"
                                                                           : "";
            });
        }
    }

    void prove_clean_shutdown() {
        for (const auto& [node, process] : processes_)
            process->shut_down();
        for (const auto& replica : cluster_.replicas())
            await(replica->id(), &ApiProcess::leak);
    }

    void check_applied_once() const {
        std::set<std::string> values;
        for (std::int64_t revision = 1; revision <= clients_.committed(); ++revision) {
            for (const oracle::Change& change : clients_.changes_at(revision)) {
                if (!change.is_put || !change.record.key.starts_with('e')) continue;
                require(values.insert(change.record.value).second, "a put was applied twice");
            }
        }
    }

    World world_;
    Cluster& cluster_ = world_.cluster();
    EtcdClients clients_;
    std::map<NodeId, std::shared_ptr<ApiProcess>> processes_;
};

std::uint64_t run_seed(std::uint64_t seed, Coverage& coverage) {
    set_log_level(LogLevel::error);
    try {
        return EtcdWorld(seed, coverage).run();
    } catch (const scenario::Violation& violation) {
        ADD_FAILURE() << "KVBUS_SIM_FIRST_SEED=" << seed << " KVBUS_SIM_SEEDS=1: " << violation.what();
        return 0;
    }
}

std::uint64_t from_environment(const char* name, std::uint64_t usual) {
    const char* text = std::getenv(name);
    return text == nullptr ? usual : std::stoull(text);
}

TEST(SimulatedEtcdApi, CallsAndWatchesMatchTheHistoryUnderFaults) {
    constexpr std::uint64_t usual_seeds = 20;
    const std::uint64_t first = from_environment("KVBUS_SIM_FIRST_SEED", 1);
    const std::uint64_t seeds = from_environment("KVBUS_SIM_SEEDS", usual_seeds);
    Coverage coverage;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed)
        run_seed(seed, coverage);
    std::cout << ::testing::PrintToString(coverage) << '\n';
    if (seeds < usual_seeds) return;
    for (const char* outcome :
         {"KV/Put", "KV/DeleteRange", "KV/Txn", "KV/Range", "json", "renewal", "events", "progress",
          "notification", "canceled", "compacted", "drained", "abandoned", "crash", "status 4", "status 14"})
        EXPECT_GT(coverage[outcome], 0U) << outcome;
}

TEST(SimulatedEtcdApi, ASeedDeterminesTheRun) {
    Coverage coverage;
    for (const std::uint64_t seed : {1U, 2U})
        EXPECT_EQ(run_seed(seed, coverage), run_seed(seed, coverage));
}

}  // namespace
}  // namespace kvbus::sim
