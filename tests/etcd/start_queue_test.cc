#include "etcd/watch/start_queue.h"

#include <gmock/gmock.h>

namespace kvbus::etcd {
namespace {

TEST(StartingWatches, AnAnswerOutOfTurnIsRetriedOnceAfterTheFirstHasLeft) {
    using testing::FieldsAre;
    StartQueue queue;
    for (const WatchId id : {1, 2, 3, 4})
        queue.add(id);
    EXPECT_FALSE(queue.take_turn(4, Revision{40}));
    EXPECT_FALSE(queue.take_turn(2, Revision{20}));
    EXPECT_TRUE(queue.take_retries().empty());

    EXPECT_TRUE(queue.take_turn(1, Revision{10}));
    EXPECT_THAT(queue.take_retries(),
                testing::ElementsAre(FieldsAre(2, Revision{20}), FieldsAre(4, Revision{40})));
    EXPECT_TRUE(queue.take_retries().empty());

    for (const WatchId id : {2, 3, 4})
        EXPECT_TRUE(queue.take_turn(id, Revision{50}));
    EXPECT_TRUE(queue.empty());
    EXPECT_TRUE(queue.take_retries().empty());
}

TEST(StartingWatches, TheQueueIsFullAtItsLimit) {
    StartQueue queue;
    for (WatchId id = 0; queue.size() < starting_max; ++id) {
        EXPECT_FALSE(queue.is_full());
        queue.add(id);
    }
    EXPECT_TRUE(queue.is_full());
}

}  // namespace
}  // namespace kvbus::etcd
