#include "base/queues/fair_queue.h"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

namespace kvbus {
namespace {

constexpr std::uint64_t one_turn = FairQueue<char>::turn_cost;

void push_all(FairQueue<char>& queue, Flow flow, std::uint64_t cost, std::string_view items) {
    for (const char item : items)
        queue.push(flow, cost, item);
}

std::string pop_some(FairQueue<char>& queue, std::size_t count = SIZE_MAX) {
    std::string order;
    while (!queue.empty() && order.size() < count)
        order += queue.pop();
    return order;
}

TEST(FairQueue, HostsTakeTurnsAndSoDoTheFlowsOfAHost) {
    FairQueue<char> queue;
    push_all(queue, {1, 1}, one_turn, "123");
    push_all(queue, {1, 2}, one_turn, "r");
    push_all(queue, {2, 1}, one_turn, "b");
    const std::string order = pop_some(queue);
    EXPECT_LT(order.find('b'), order.find('3'));
    EXPECT_LT(order.find('r'), order.find('3'));
    EXPECT_LT(order.find('1'), order.find('2'));
    EXPECT_LT(order.find('2'), order.find('3'));
    EXPECT_FALSE(queue.has_host(1));
    EXPECT_EQ(queue.cost(), 0U);
}

TEST(FairQueue, SharesAreOfCostAndNotOfItemsOrConnections) {
    FairQueue<char> queue;
    for (std::uint64_t connection = 0; connection < 50; ++connection)
        push_all(queue, {1, connection}, 10 * one_turn, "LL");
    push_all(queue, {2, 0}, one_turn, std::string(500, 's'));
    EXPECT_NEAR(static_cast<double>(std::ranges::count(pop_some(queue, 220), 'L')), 20, 2);
}

TEST(FairQueue, ANewcomerDoesNotWaitForAWholeRound) {
    FairQueue<char> queue;
    for (std::uint64_t connection = 0; connection < 100; ++connection)
        push_all(queue, {1, connection}, 3 * one_turn, "LLL");
    (void)pop_some(queue, 10);
    push_all(queue, {1, 1000}, 100, "q");
    EXPECT_NE(pop_some(queue, 3).find('q'), std::string::npos);
}

TEST(FairQueue, NewcomersDoNotStarveTheOthers) {
    FairQueue<char> queue;
    push_all(queue, {1, 0}, 5 * one_turn, "L");
    std::string order;
    for (std::uint64_t connection = 1; connection < 20; ++connection) {
        push_all(queue, {1, connection}, 100, "s");
        order += queue.pop();
    }
    EXPECT_NE(order.find('L'), std::string::npos);
}

TEST(FairQueue, AnErasedItemTakesItsEmptyFlowAndHostAlong) {
    FairQueue<char> queue;
    const auto only = queue.push({1, 1}, 3 * one_turn, 'x');
    push_all(queue, {2, 1}, 10, "abc");
    EXPECT_EQ(queue.pop(), 'a') << "the other host is now among the regulars";
    queue.erase(only);
    EXPECT_FALSE(queue.has_host(1));
    queue.erase(queue.push({2, 1}, 10, 'd'));
    EXPECT_EQ(queue.cost(), 20U);
    EXPECT_EQ(pop_some(queue), "bc");
}

TEST(FairQueue, TheExcessIsTheNewestOfTheLongestFlow) {
    FairQueue<char> queue;
    push_all(queue, {1, 1}, 10, "12345");
    push_all(queue, {1, 2}, 10, "q");
    EXPECT_TRUE(queue.take_excess(60).empty());
    EXPECT_EQ(queue.take_excess(30), (std::vector{'5', '4', '3'}));
    EXPECT_EQ(queue.take_if([](char item) { return item != 'q'; }), (std::vector{'1', '2'}));
    EXPECT_TRUE(queue.take_excess(0).empty()) << "the largest item must fit";
    EXPECT_EQ(pop_some(queue), "q");
}

TEST(FairQueue, FlowsThatAreNotSelectedNeitherCountNorLoseItems) {
    FairQueue<char> queue;
    push_all(queue, {1, 1}, 10, "12345");
    push_all(queue, {1, 2}, 10, "abc");
    const auto is_letter = [](char item) { return item >= 'a'; };
    EXPECT_EQ(queue.cost_of_flows(is_letter), 30U);
    EXPECT_TRUE(queue.take_excess(30, is_letter).empty());
    EXPECT_EQ(queue.take_excess(0, is_letter), (std::vector{'c', 'b'}));
    EXPECT_EQ(queue.cost(), 60U);
}

}  // namespace
}  // namespace kvbus
