#include "base/slot_pool.h"

#include <gtest/gtest.h>

namespace kvbus {
namespace {

TEST(SlotPools, ASlotServesOneObjectAtATime) {
    SlotPool pool(4);
    pool.make_shared<int>(0).reset();
    const auto first = pool.make_shared<int>(1), second = pool.make_shared<int>(2);
    EXPECT_EQ(*first, 1);
    EXPECT_EQ(*second, 2);
}

#ifndef __SANITIZE_ADDRESS__  // There a pool keeps no slots.
TEST(SlotPools, KeepsNoMoreFreeSlotsThanItsLimit) {
    SlotPool pool(1);
    auto kept = pool.make_shared<int>(1), excess = pool.make_shared<int>(2);
    const int* const slot = kept.get();
    kept.reset();
    excess.reset();
    EXPECT_EQ(pool.make_shared<int>(3).get(), slot);
}
#endif

}  // namespace
}  // namespace kvbus
