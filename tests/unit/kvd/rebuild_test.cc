#include "kvd/running/rebuild.h"

#include <cstdlib>

#include <gtest/gtest.h>

namespace kvbus::kvd {
namespace {

TEST(Rebuilds, ThreeMayFollowAtOnceAndThenOneAnHour) {
    EXPECT_EQ(rebuild_count(), 0U);
    setenv("KVBUS_REBUILDS", "2", 1);
    EXPECT_TRUE(may_rebuild({}));
    setenv("KVBUS_REBUILDS", "3", 1);
    EXPECT_FALSE(may_rebuild(std::chrono::minutes{59}));
    EXPECT_TRUE(may_rebuild(std::chrono::hours{1}));
    unsetenv("KVBUS_REBUILDS");
}

}  // namespace
}  // namespace kvbus::kvd
