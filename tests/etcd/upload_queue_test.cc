#include "etcd/limits/upload_queue.h"

#include <optional>
#include <string>

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

TEST(UploadQueue, GivesTurnsInOrderAndPassesOneThatStalls) {
    UploadQueue queue;
    std::string begun;
    std::optional<UploadQueue::Turn> first(std::in_place, queue, 100, [&] { begun += '1'; });
    const UploadQueue::Turn stalled(queue, 100, [&] { begun += '2'; }),
        last(queue, 100, [&] { begun += '3'; });
    EXPECT_EQ(begun, "1");
    first.reset();
    for (int tick = 0; tick < UploadQueue::ticks_per_turn; ++tick) {
        EXPECT_EQ(begun, "12");
        queue.tick(100);
    }
    EXPECT_EQ(begun, "123");
    EXPECT_TRUE(stalled.has_begun());
}

TEST(UploadQueue, SmallMessagesShareWhatOneLargeMessageWouldTake) {
    UploadQueue queue;
    queue.tick(1000);
    std::optional<UploadQueue::Turn> first(std::in_place, queue, 400, [] {});
    const UploadQueue::Turn second(queue, 400, [] {}), third(queue, 400, [] {});
    EXPECT_TRUE(second.has_begun());
    EXPECT_FALSE(third.has_begun());
    first.reset();
    EXPECT_TRUE(third.has_begun());
}

}  // namespace
}  // namespace kvbus::etcd
