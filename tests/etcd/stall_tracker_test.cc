#include "etcd/rpc/stall_tracker.h"

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

TEST(StallTracker, BackdatesOnlyTheRequestsThatFollowAStall) {
    StallTracker stalls;
    const auto arrival_ms = [&](int now) {
        return to_milliseconds(stalls.note_running(Instant{} + std::chrono::milliseconds{now}) - Instant{});
    };
    EXPECT_EQ(arrival_ms(1000), 1000);
    EXPECT_EQ(arrival_ms(1250), 1250);
    EXPECT_EQ(arrival_ms(5000), 1250);
    EXPECT_EQ(arrival_ms(9000), 1250) << "the process stalled again before it had read its sockets";
    EXPECT_EQ(arrival_ms(9250), 1250);
    EXPECT_EQ(arrival_ms(9500), 9500);
}

}  // namespace
}  // namespace kvbus::etcd
