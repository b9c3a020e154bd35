#include "etcd/rpc/read_window.h"

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

TEST(ReadWindow, WidensWhileRepliesAreSmallAndNarrowsAtOnce) {
    ReadWindow<int> window;
    EXPECT_EQ(window.calls_max(), 16U);
    for (int reply = 0; reply < 1000; ++reply)
        window.replied(300);
    EXPECT_EQ(window.calls_max(), 1016U);
    window.replied(256 << 10);
    EXPECT_EQ(window.calls_max(), 64U);
    window.replied(8 << 20);
    EXPECT_EQ(window.calls_max(), 16U);
}

}  // namespace
}  // namespace kvbus::etcd
