#include <atomic>
#include <thread>

#include <kvbus/testing.h>
#include <kvbus/transaction.h>

#include "base/random.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using namespace std::chrono_literals;
using TransactionTest = SystemTest;

constexpr int account_count = 6, first_balance = 100;

std::string account(std::uint64_t number) {
    return "account/" + std::to_string(number);
}

int number_at(Transaction& transaction, const std::string& key) {
    return std::stoi(transaction.get(key).value_or("0"));
}

// Each also counts itself, so that a lost or repeated one shows although it keeps the sum.
Result<Done> transfer(Client& client, Random& random, const std::string& counter) {
    const std::string from = account(random.below(account_count)), to = account(random.below(account_count));
    const int amount = static_cast<int>(random.below(30));
    const auto attempt = [&](Transaction& bank) -> Result<void> {
        bank.put(from, std::to_string(number_at(bank, from) - amount));
        bank.put(to, std::to_string(number_at(bank, to) + amount));
        bank.put(counter, std::to_string(number_at(bank, counter) + 1));
        return {};
    };
    return transact(client, attempt, 120s);
}

int sum_of_accounts(Client& client) {
    int sum = 0;
    const Result<Done> read = transact(client, [&](Transaction& bank) -> Result<void> {
        sum = 0;
        for (int number = 0; number < account_count; ++number)
            sum += number_at(bank, account(number));
        return {};
    });
    EXPECT_TRUE(read) << read.error().message;
    return sum;
}

TEST_F(TransactionTest, TwentyClientsKeepTheSumThroughAKillOfTheLeader) {
    constexpr int client_count = 20, transfers_each = 20;
    harness::Cluster cluster(dir_);
    cluster.start_all();
    const ClientOptions options{.endpoints = cluster.endpoints(), .timeout = 30s};
    Client auditor(options);
    for (int number = 0; number < account_count; ++number)
        put(auditor, account(number), std::to_string(first_balance));
    std::atomic<int> transfers = 0;
    std::vector<std::jthread> clients;
    clients.reserve(client_count);
    for (int number = 0; number < client_count; ++number) {
        clients.emplace_back([&, number] {
            Client client(options);
            Random random(number + 1);
            for (int done = 0; done < transfers_each; ++done, ++transfers) {
                const Result<Done> moved = transfer(client, random, "count/" + std::to_string(number));
                EXPECT_TRUE(moved) << moved.error().message;
            }
        });
    }
    for (bool has_killed = false; transfers < client_count * transfers_each;) {
        ASSERT_EQ(sum_of_accounts(auditor), account_count * first_balance);
        if (transfers > 100 && !std::exchange(has_killed, true)) cluster.kill(cluster.wait_for_leader().node);
    }
    EXPECT_EQ(sum_of_accounts(auditor), account_count * first_balance);
    for (int number = 0; number < client_count; ++number)
        EXPECT_EQ(get(auditor, "count/" + std::to_string(number)), std::to_string(transfers_each));
}

TEST_F(TransactionTest, RetriesAfterAnyInterferenceAndWritesNothingOnFailure) {
    Result<TestNode> node = TestNode::start({.program = harness::kvd_path()});
    ASSERT_TRUE(node) << node.error().message;
    Client client({.endpoints = {node->endpoint()}, .timeout = 30s});
    const std::vector<std::function<void()>> interferences{
        [&] { put(client, "read", "created"); }, [&] { put(client, "read", "changed"); },
        [&] { EXPECT_TRUE(client.remove("read")); },
        [&] { EXPECT_TRUE(client.compact(client.put("other", "")->revision)); }, [] {}};
    std::size_t attempts = 0;
    EXPECT_TRUE(transact(client, [&](Transaction& transaction) -> Result<void> {
        const std::string read = transaction.get("read").value_or("none");
        interferences.at(attempts++)();
        transaction.put("written", read + transaction.get("later").value_or(""));
        return {};
    }));
    EXPECT_EQ(attempts, interferences.size());
    EXPECT_EQ(get(client, "written"), "none");

    const auto gives_up = [](Transaction& transaction) -> Result<void> {
        transaction.remove("written");
        EXPECT_FALSE(transaction.get("written"));
        return Error{Code::overflow, "its own"};
    };
    EXPECT_EQ(transact(client, gives_up).error().message, "its own");
    const auto misreads = [](Transaction& transaction) -> Result<void> {
        transaction.put("written", transaction.get("").value_or("unread"));
        return {};
    };
    EXPECT_EQ(transact(client, misreads).error().code, Code::invalid_argument);
    const auto always_loses = [&](Transaction& transaction) -> Result<void> {
        transaction.put("written", transaction.get("read").value_or(""));
        put(client, "read", "again");
        return {};
    };
    EXPECT_EQ(transact(client, always_loses, 20ms).error().code, Code::compare_failed);
    EXPECT_EQ(get(client, "written"), "none");
}

TEST_F(TransactionTest, APutKeepsTheValueOrLeaseThatTheAttemptSees) {
    Result<TestNode> node = TestNode::start({.program = harness::kvd_path()});
    ASSERT_TRUE(node) << node.error().message;
    Client client({.endpoints = {node->endpoint()}, .timeout = 30s});
    const auto outcome_of = [&](const std::function<void(Transaction&)>& write) {
        const Result<Done> done = transact(client, [&](Transaction& transaction) -> Result<void> {
            write(transaction);
            return {};
        });
        return done ? Code::ok : done.error().code;
    };
    const LeaseId lease = client.grant_lease(1h)->lease;
    put(client, "stored", "stored");
    const auto keeps = [&](Transaction& transaction) {
        transaction.put("stored", "", {.lease = lease, .ignore_value = true});
        EXPECT_EQ(transaction.get("stored"), "stored");
        transaction.put("value", "value");
        transaction.put("value", "", {.lease = lease, .ignore_value = true});
        transaction.put("lease", "first", {.lease = lease});
        transaction.put("lease", "lease", {.ignore_lease = true});
    };
    ASSERT_EQ(outcome_of(keeps), Code::ok);
    EXPECT_EQ(outcome_of([](Transaction& each) { each.put("missing", "", {.ignore_value = true}); }),
              Code::key_not_found);
    EXPECT_EQ(outcome_of([](Transaction& each) { each.put("stored", "new", {.ignore_value = true}); }),
              Code::invalid_argument);
    const auto keeps_removed = [](Transaction& transaction) {
        transaction.remove("stored");
        transaction.put("stored", "", {.ignore_value = true});
    };
    EXPECT_EQ(outcome_of(keeps_removed), Code::key_not_found);
    for (const char* key : {"stored", "value", "lease"}) {
        EXPECT_EQ(get(client, key), key);
        EXPECT_EQ(client.get(key)->kvs.at(0).lease, lease);
    }
}

}  // namespace
}  // namespace kvbus
