#include <atomic>
#include <future>
#include <map>
#include <thread>

#include <kvbus/async.h>
#include <kvbus/cache.h>
#include <kvbus/testing.h>

#include "base/random.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using namespace std::chrono_literals;
using CacheTest = SystemTest;
using Values = std::map<std::string, std::string>;

Values values_of(const std::vector<KeyValue>& kvs) {
    Values values;
    for (const KeyValue& kv : kvs)
        values[kv.key] = kv.value;
    return values;
}

// Each transaction gives c/left and c/right the same value. Its outcome may be unknown during a kill.
void change_at_random(Client& client, Random& random) {
    const std::string value = std::to_string(random.below(1'000'000)),
                      key = "c/" + std::to_string(random.below(40));
    Txn txn;
    txn.success = {{TxnPut{"c/left", value}},
                   random.below(3) == 0 ? TxnOperation{TxnRemove{key}} : TxnOperation{TxnPut{key, value}},
                   {TxnPut{"outside", value}},
                   {TxnPut{"c/right", value}}};
    const Result<TxnResult> written = client.txn(txn);
    if (written && random.below(25) == 0) (void)client.compact(written->revision);
}

void expect_catches_up(Client& client, const Cache& cache) {
    const Result<PutResult> last = client.put("c/last", "");
    ASSERT_TRUE(last) << last.error().message;
    const Result<void> seen = cache.wait_for(last->revision, 30s);
    ASSERT_TRUE(seen) << seen.error().message;
    EXPECT_EQ(cache.list().kvs, client.get("c/", {.range_end = prefix_end("c/")})->kvs);
}

TEST_F(CacheTest, EqualsTheClusterAfterKillsAndCompactions) {
    harness::Cluster cluster(dir_);
    cluster.start_all();
    Client writer({.endpoints = cluster.endpoints(), .timeout = 30s}),
        reader({.endpoints = cluster.endpoints(), .timeout = 30s});
    Result<Cache> cache = Cache::open(reader, "c/");
    ASSERT_TRUE(cache);
    const std::jthread looks([&](const std::stop_token& stop) {
        for (Revision before; !stop.stop_requested();) {
            (void)cache->wait_for(Revision{before.value + 1}, 10ms);
            const CacheContents contents = cache->list();
            Values values = values_of(contents.kvs);
            ASSERT_EQ(values["c/left"], values["c/right"]);
            ASSERT_GE(contents.revision, std::exchange(before, contents.revision));
        }
    });
    Random random(1);
    for (int round = 0; round < 4; ++round) {
        std::atomic<int> changes = 0;
        std::jthread writes([&](const std::stop_token& stop) {
            for (; !stop.stop_requested(); ++changes)
                change_at_random(writer, random);
        });
        const auto await_changes = [&] {
            harness::wait_for("100 changes", 60s,
                              [&, goal = changes + 100] { return changes < goal ? "fewer" : ""; });
        };
        await_changes();
        const std::vector<int> victims =
            round == 2 ? std::vector{0, 1, 2} : std::vector{cluster.wait_for_leader().node};
        cluster.kill(victims);
        for (const int victim : victims)
            cluster.start(victim);
        await_changes();
        writes = {};
        expect_catches_up(writer, *cache);
    }
    EXPECT_FALSE(cache->error());
}

TEST_F(CacheTest, ReloadsWhatWasCompactedAndReportsTheDifference) {
    Result<TestNode> node = TestNode::start({.program = harness::kvd_path()});
    ASSERT_TRUE(node) << node.error().message;
    Client client({.endpoints = {node->endpoint()}, .timeout = 30s});
    for (const char* key : {"c/changed", "c/gone", "c/same"})
        put(client, key, "old");
    std::promise<void> is_held, may_go_on;
    std::promise<std::vector<WatchEvent>> difference;
    int calls = 0;
    const auto changed = [&](const std::vector<WatchEvent>& events) {
        if (++calls == 2) difference.set_value(events);
        if (calls > 1) return;
        is_held.set_value();
        may_go_on.get_future().wait();
    };
    Result<Cache> cache = Cache::open(client, "c/", {changed});
    ASSERT_TRUE(cache);
    put(client, "c/first", "holds the cache");
    is_held.get_future().wait();
    for (const char* value : {"between", "new"})
        put(client, "c/changed", value);
    EXPECT_TRUE(client.remove("c/gone"));
    EXPECT_TRUE(client.compact(client.put("outside", "")->revision));
    // A running node retains compacted events for its watches, and so does a log without a snapshot.
    EXPECT_TRUE(
        AsyncClient(client).take_snapshot(node->endpoint(), client.status(node->endpoint())->applied).get());
    EXPECT_TRUE(node->restart());
    may_go_on.set_value();

    std::future<std::vector<WatchEvent>> reported = difference.get_future();
    ASSERT_EQ(reported.wait_for(30s), std::future_status::ready);
    std::vector<std::string> lines;
    for (const WatchEvent& event : reported.get())
        lines.push_back(event.kv.key + ": " + event.previous.value().value + " -> " +
                        (event.is_put ? event.kv.value : "none"));
    EXPECT_EQ(lines, (std::vector<std::string>{"c/gone: old -> none", "c/changed: old -> new"}));
    expect_catches_up(client, *cache);
}

}  // namespace
}  // namespace kvbus
