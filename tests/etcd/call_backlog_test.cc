#include "etcd/rpc/call_backlog.h"

#include <deque>

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;

class BacklogOfCalls : public ::testing::Test {
  protected:
    static constexpr std::size_t capacity = 20'000;  // calls a second

    // Returns the number of refused calls.
    std::size_t run(Duration time, std::size_t offered, std::size_t served = capacity,
                    std::optional<Duration> timeout = {}) {
        std::size_t refused = 0;
        for (const Instant end = now + time; now < end; now += 10ms) {
            if (now.time_since_epoch() % 250ms == 0ms) backlog.tick(now);
            for (std::size_t count = 0; count < offered / 100; ++count) {
                if (backlog.accepts(*flood, timeout)) {
                    waiting.emplace_back(backlog, flood);
                } else {
                    ++refused;
                }
            }
            for (std::size_t count = 0; count < served / 100 && !waiting.empty(); ++count) {
                waiting.pop_front();
                backlog.note_served();
            }
        }
        return refused;
    }

    Instant now{1h};
    CallBacklog backlog;
    std::shared_ptr<CallBacklog::Account> flood = std::make_shared<CallBacklog::Account>();
    std::deque<CallBacklog::Entry> waiting;
};

TEST_F(BacklogOfCalls, ABurstWaitsWhole) {
    EXPECT_EQ(run(1900ms, 2 * capacity), 0U);
    EXPECT_EQ(run(5s, capacity / 3), 0U);
    EXPECT_TRUE(waiting.empty());
}

TEST_F(BacklogOfCalls, ALastingOverloadKeepsTheQueueShortButNeverEmpty) {
    run(10s, 3 * capacity);
    EXPECT_NEAR(static_cast<double>(run(5s, 3 * capacity)) / capacity, 5 * 2.0, 0.1);
    EXPECT_LE(waiting.size(), capacity / 40);
    EXPECT_TRUE(backlog.is_flooded());

    run(2s, capacity / 3);
    EXPECT_FALSE(backlog.is_flooded());
    EXPECT_EQ(run(900ms, 3 * capacity), 0U) << "the next burst may wait again";
}

TEST_F(BacklogOfCalls, AFloodIsRefusedAsSoonAsItExceedsABurst) {
    EXPECT_GT(run(1100ms, 3 * capacity), 0U);
}

TEST_F(BacklogOfCalls, OnlyTheFloodLosesCalls) {
    run(4s, 3 * capacity);
    const auto quiet = std::make_shared<CallBacklog::Account>();
    std::deque<CallBacklog::Entry> its_calls;
    for (std::size_t count = 0; count < capacity && backlog.accepts(*flood, {}); ++count)
        waiting.emplace_back(backlog, flood);
    ASSERT_LT(waiting.size(), CallBacklog::burst_calls_min);
    while (its_calls.size() < 500) {
        ASSERT_TRUE(backlog.accepts(*quiet, 10ms)) << "after " << its_calls.size();
        its_calls.emplace_back(backlog, quiet);
    }
    for (std::size_t count = 0; count < capacity; ++count) {
        ASSERT_TRUE(backlog.accepts(*quiet, {})) << "another client's burst may still wait";
        its_calls.emplace_back(backlog, quiet);
    }
}

TEST_F(BacklogOfCalls, AQuietClientIsNotJudgedByTheBurstOfAnother) {
    run(900ms, 3 * capacity);
    ASSERT_FALSE(backlog.accepts(*flood, 10ms));
    const auto quiet = std::make_shared<CallBacklog::Account>();
    for (int count = 0; count < 500; ++count) {
        ASSERT_TRUE(backlog.accepts(*quiet, 10ms)) << "after " << count;
        waiting.emplace_back(backlog, quiet);
    }
}

TEST_F(BacklogOfCalls, ACallThatWouldWaitForHalfOfItsTimeIsRefused) {
    run(500ms, 3 * capacity);
    EXPECT_EQ(run(3s, capacity, capacity, 3s), 0U);
    EXPECT_GT(run(10ms, capacity, capacity, 1500ms), 0U);
    EXPECT_EQ(run(3s, capacity), 0U) << "that was no overload";
}

TEST_F(BacklogOfCalls, AHostWithManyConnectionsDoesNotDisplaceAnother) {
    run(10s, 3 * capacity);
    std::deque<CallBacklog::Entry> others;
    for (int count = 0; count < 5000; ++count)
        others.emplace_back(backlog, std::make_shared<CallBacklog::Account>());
    const auto elsewhere = std::make_shared<CallBacklog::Account>(CallBacklog::Account{.host = 2});
    for (int count = 0; count < 500; ++count) {
        ASSERT_TRUE(backlog.accepts(*elsewhere, 10ms));
        others.emplace_back(backlog, elsewhere);
    }
}

TEST_F(BacklogOfCalls, ClientsThatRepeatAtOnceCannotKeepAnOverloadUp) {
    run(10s, 3 * capacity);
    const auto closed_loop = [this](Duration time) {
        constexpr std::size_t clients = capacity;
        std::size_t refused = 0;
        for (const Instant end = now + time; now < end;)
            refused += run(10ms, std::min(100 * (clients - waiting.size()), 3 * capacity));
        return refused;
    };
    EXPECT_GT(closed_loop(CallBacklog::overload_time_max), 0U);
    EXPECT_EQ(closed_loop(5s), 0U);
}

TEST_F(BacklogOfCalls, AStallRefusesNothing) {
    run(5s, capacity / 2);
    EXPECT_EQ(run(5s, capacity / 2, 0), 0U);
}

}  // namespace
}  // namespace kvbus::etcd
