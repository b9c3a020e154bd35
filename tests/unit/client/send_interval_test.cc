#include "client/send_interval.h"

#include <gtest/gtest.h>

namespace kvbus::client {
namespace {

TEST(SendInterval, FewCallsStayOneBatch) {
    for (const std::size_t calls : {1, 64, 129, 199})
        for (const bool is_encrypted : {false, true})
            EXPECT_GE(callbacks_per_send(calls, is_encrypted), calls);
    EXPECT_GT(callbacks_per_send(0, false), 0U) << "the events of watches have callbacks too";
}

TEST(SendInterval, MoreCallsBecomeEqualBatches) {
    EXPECT_EQ(callbacks_per_send(200, false), 100);
    EXPECT_EQ(callbacks_per_send(299, false), 150) << "and no third one of a single call";
    EXPECT_EQ(callbacks_per_send(330, false), 110);
}

TEST(SendInterval, ThereAreNoMoreBatchesThanStages) {
    EXPECT_EQ(callbacks_per_send(8000, false), 2000);
    EXPECT_EQ(callbacks_per_send(8000, true), 1000);
}

}  // namespace
}  // namespace kvbus::client
