#include "etcd/limits/upload_queue.h"

#include <optional>
#include <string>

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

TEST(UploadQueue, GivesTurnsInOrderAndPassesOneThatStalls) {
    UploadQueue queue;
    std::string begun;
    std::optional<UploadQueue::Turn> first(std::in_place, queue, [&] { begun += '1'; });
    const UploadQueue::Turn stalled(queue, [&] { begun += '2'; }), last(queue, [&] { begun += '3'; });
    EXPECT_EQ(begun, "1");
    first.reset();
    for (int tick = 0; tick < UploadQueue::ticks_per_turn; ++tick) {
        EXPECT_EQ(begun, "12");
        queue.tick(1);
    }
    EXPECT_EQ(begun, "123");
    EXPECT_TRUE(stalled.has_begun());
}

}  // namespace
}  // namespace kvbus::etcd
