// The load of workload.go through the C++ client, with one client for each endpoint. See there for the flags
// and the output.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <deque>
#include <iostream>
#include <mutex>
#include <random>
#include <shared_mutex>
#include <sstream>
#include <thread>

#include <CLI/CLI.hpp>

#include <kvbus/client.h>

namespace kvbus::workload {
namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

constexpr std::size_t writers_max = 20, grants_in_flight = 100, noise_bytes = 1 << 20;

struct Plan {
    std::vector<std::string> endpoints, kinds;
    std::string keys, listed;
    double get_share = 0;
    std::size_t idle_watches = 0, leases = 0, ttl_seconds = 30;
};

[[noreturn]] void fail(const std::string& message) {
    std::fprintf(stderr, "workload: %s\n", message.c_str());
    std::_Exit(1);
}

template <class T>
T must(Result<T> result) {
    if (!result.ok()) fail(result.error().message);
    return std::move(*result);
}

double random_share() {
    thread_local std::mt19937_64 random{std::random_device{}()};
    return std::uniform_real_distribution()(random);
}

// Calls step(0), step(1)... for ever on a new thread, at random times within successive periods.
void every(Seconds period, std::function<void(std::size_t)> step) {
    std::thread([period, step = std::move(step), began = Clock::now()] {
        for (std::size_t i = 0;; ++i) {
            std::this_thread::sleep_until(began + (static_cast<double>(i) + random_share()) * period);
            step(i);
        }
    }).detach();
}

class Tally {
  public:
    std::atomic<std::size_t> events = 0, renewals = 0;

    void time(const std::function<void()>& call) {
        const std::shared_lock in_flight(in_flight_);
        const auto began = Clock::now();
        call();
        const std::scoped_lock guard(guard_);
        latencies_.push_back(Clock::now() - began);
    }

    void report() {
        const std::scoped_lock idle(in_flight_);
        std::ranges::sort(latencies_);
        std::printf(R"({"calls":%zu,"p50_us":%.0f,"events":%zu,"renewals":%zu})"
                    "\n",
                    latencies_.size(),
                    latencies_.empty() ? 0 : latencies_[latencies_.size() / 2].count() * 1e6,
                    events.exchange(0), renewals.exchange(0));
        std::fflush(stdout);
        latencies_.clear();
    }

  private:
    std::shared_mutex in_flight_;
    std::mutex guard_;
    std::vector<Seconds> latencies_;
};

struct Kind {
    std::string name;
    std::size_t keys = 0, bytes = 0, rate = 0, watchers = 0;
    std::vector<Revision> revisions;
    std::string noise;

    explicit Kind(std::string text) {
        std::ranges::replace(text, ':', ' ');
        if (!(std::istringstream(text) >> name >> keys >> bytes >> rate >> watchers))
            fail("bad kind: " + text);
        while (noise.size() < noise_bytes + bytes)
            noise += static_cast<char>(static_cast<int>(256 * random_share()));
    }
    [[nodiscard]] std::string key(std::size_t number) const {
        const std::string digits = std::to_string(number);
        return ("/registry/" + name + "/object-").append(7 - digits.size(), '0').append(digits);
    }
    [[nodiscard]] TxnOperation put(std::size_t number) const {
        return {
            TxnPut{key(number), noise.substr(static_cast<std::size_t>(random_share() * noise_bytes), bytes)}};
    }
};

class Load {
  public:
    Tally tally;

    explicit Load(const Plan& plan) : plan_(plan), kinds_(plan.kinds.begin(), plan.kinds.end()) {
        for (const std::string& endpoint : plan.endpoints)
            clients_.emplace_back(ClientOptions{.endpoints = {"tcp://" + endpoint},
                                                .stay_on_endpoints = plan.endpoints.size() == 1,
                                                .keys = plan.keys,
                                                .watches_max = 100'000});
        for (Kind& kind : kinds_) {
            load(kind);
            for (std::size_t i = 0; i < kind.watchers; ++i)
                watch(kind.name);
        }
        for (std::size_t i = 0; i < plan.idle_watches; ++i)
            watch("idle" + std::to_string(i));
        if (plan.leases > 0) hold_leases();
        for (Kind& kind : kinds_)
            start(kind);
    }

  private:
    Client& next() { return clients_[turn_++ % clients_.size()]; }

    void watch(const std::string& name) {
        const std::string prefix = "/registry/" + name + "/";
        const WatchOptions options{
            .range_end = prefix_end(prefix), .revision = Revision{loaded_.value + 1}, .prev_kv = true};
        watches_.push_back(next().watch(prefix, options, [this](Result<WatchBatch> batch) {
            tally.events += must(std::move(batch)).events.size();
        }));
    }

    void load(Kind& kind) {
        while (kind.revisions.size() < kind.keys) {
            Txn txn;
            std::size_t count = kind.revisions.size();
            while (txn.success.size() < 100 && txn.success.size() * kind.bytes < 500'000 && count < kind.keys)
                txn.success.push_back(kind.put(count++));
            loaded_ = must(next().txn(txn)).revision;
            kind.revisions.resize(count, loaded_);
        }
    }

    void update(Kind& kind, std::size_t number) {
        const std::string key = kind.key(number);
        const TxnResult result =
            must(next().txn({{mod_revision_of(key, Relation::equal, kind.revisions[number])},
                             {kind.put(number)},
                             {{TxnGet{key}}}}));
        if (!result.succeeded) fail(key + " has an unexpected revision");
        kind.revisions[number] = result.revision;
        if (random_share() < plan_.get_share) must(next().get(key));
    }

    void list(const Kind& kind) {
        const std::string prefix = "/registry/" + kind.name + "/";
        std::size_t found = 0;
        must(next().scan(prefix, {.range_end = prefix_end(prefix)}, [&](std::vector<KeyValue>& part) {
            found += part.size();
            return true;
        }));
        if (found != kind.keys) fail("a scan has missed keys");
    }

    void start(Kind& kind) {
        const std::size_t writers = kind.keys < writers_max ? 1 : writers_max;
        for (std::size_t first = 0; first < writers && kind.rate > 0; ++first)
            every(Seconds(writers) / kind.rate, [=, this, &kind](std::size_t round) {
                tally.time([&] { update(kind, first + round % (kind.keys / writers) * writers); });
            });
        if (kind.name == plan_.listed)
            every(Seconds(1), [&](std::size_t) { tally.time([&] { list(kind); }); });
    }

    void hold_leases() {
        const std::chrono::seconds ttl(plan_.ttl_seconds);
        std::vector<std::jthread> granting;
        for (std::size_t first = 1; first <= grants_in_flight; ++first)
            granting.emplace_back([=, this] {
                for (std::size_t id = first; id <= plan_.leases; id += grants_in_flight) {
                    must(next().grant_lease(ttl, LeaseId{id}));
                    must(next().put("/instances/" + std::to_string(id), "", {.lease = LeaseId{id}}));
                }
            });
        granting.clear();
        every(Seconds(ttl) / 3 / plan_.leases, [this](std::size_t i) {
            next().keep_alive_async(LeaseId{1 + i % plan_.leases}, [this](Result<LeaseResult> result) {
                must(std::move(result));
                ++tally.renewals;
            });
        });
    }

    const Plan& plan_;
    std::vector<Kind> kinds_;
    std::deque<Client> clients_;
    std::vector<Watch> watches_;
    std::atomic<std::size_t> turn_ = 0;
    Revision loaded_{1};
};

}  // namespace
}  // namespace kvbus::workload

int main(int argc, char** argv) try {
    kvbus::workload::Plan plan;
    CLI::App app("Plays a deployment against kvd, with the flags of workload.go.");
    app.add_option("--endpoints", plan.endpoints)->required()->delimiter(',');
    app.add_option("--keys", plan.keys, "The key file, in place of --tls");
    app.add_option("--kinds", plan.kinds)->delimiter(',');
    app.add_option("--gets", plan.get_share);
    app.add_option("--idle-watches", plan.idle_watches);
    app.add_option("--leases", plan.leases);
    app.add_option("--ttl", plan.ttl_seconds);
    app.add_option("--list", plan.listed);
    CLI11_PARSE(app, argc, argv);
    kvbus::workload::Load load(plan);
    for (std::string line; std::getline(std::cin, line);)
        load.tally.report();
    std::_Exit(0);  // the load's threads never end
} catch (const std::exception& error) {
    kvbus::workload::fail(error.what());
}
