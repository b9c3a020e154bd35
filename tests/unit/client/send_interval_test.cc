#include "client/send_interval.h"

#include <gtest/gtest.h>

namespace kvbus::client {
namespace {

TEST(SendInterval, FewCallsStayOneBatch) {
    for (const std::size_t calls : {1, 64, 129, 255})
        EXPECT_GE(callbacks_per_send(calls, false), calls);
}

TEST(SendInterval, MoreCallsBecomeTwoEqualBatches) {
    EXPECT_EQ(callbacks_per_send(256, false), 128);
    EXPECT_EQ(callbacks_per_send(301, false), 151) << "and no third one of a single call";
    EXPECT_EQ(callbacks_per_send(512, false), 256);
}

TEST(SendInterval, ABatchDoesNotGrowWithThousandsOfCalls) {
    EXPECT_EQ(callbacks_per_send(8000, false), 256);
}

TEST(SendInterval, EncryptedBatchesAreSmall) {
    for (const std::size_t calls : {0, 256, 8000})
        EXPECT_EQ(callbacks_per_send(calls, true), 128);
}

}  // namespace
}  // namespace kvbus::client
