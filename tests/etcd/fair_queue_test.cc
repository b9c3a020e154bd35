#include "etcd/rpc/fair_queue.h"

#include <string>

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

TEST(FairQueue, HostsTakeTurnsAndSoDoTheSubjectsOfAHost) {
    FairQueue<char> queue;
    for (const char item : {'1', '2', '3'})
        queue.push("a", "guesser", item);
    queue.push("a", "root", 'r');
    queue.push("b", "guesser", 'b');
    std::string order;
    while (queue.size() > 0)
        order += queue.pop();
    EXPECT_EQ(order, "1br23");
    EXPECT_FALSE(queue.has_host("a"));
}

}  // namespace
}  // namespace kvbus::etcd
