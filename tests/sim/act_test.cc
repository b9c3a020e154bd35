#include "sim/act.h"

#include <gmock/gmock.h>

#include "sim/plan.h"
#include "sim/shrink.h"

namespace kvbus::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

Act act_of(std::string_view text) {
    return *parse_act({}, text);
}

TEST(Act, LinksAreOneWayOrBothAndNeverALoop) {
    const NodeId one{1}, two{2}, three{3};
    EXPECT_TRUE(act_of("cut 1>2").links.contain(one, two));
    EXPECT_FALSE(act_of("cut 1>2").links.contain(two, one));
    EXPECT_TRUE(act_of("cut 1-2,3").links.contain(three, one));
    EXPECT_FALSE(act_of("cut 1-2,3").links.contain(two, three));
    EXPECT_TRUE(act_of("cut *>1").links.contain(three, one));
    EXPECT_FALSE(act_of("cut *-*").links.contain(one, one));
    EXPECT_EQ(highest_node_in(act_of("cut 2,4-*")), 4U);
}

TEST(Act, ACallTakesItsOptionsBehindItsWords) {
    const Act act = act_of("put at=1 a=b by=2 at=3 lease=7 within=50");
    EXPECT_EQ(act.key, "at=1");
    EXPECT_EQ(act.value, "a=b");
    EXPECT_EQ(act.client, 2U);
    EXPECT_EQ(act.node, NodeId{3});
    EXPECT_EQ(act.lease, LeaseId{7});
    EXPECT_EQ(act.timeout, 50ms);
    EXPECT_EQ(act_of("get x").client, 1U);
}

TEST(Act, WhatDoesNotFitIsRefusedWithTheRightForm) {
    for (const char* text :
         {"crash", "crash 0", "crash 16", "crash one", "crash 1 2", "crash 1 by=1", "cut 1", "cut 1-",
          "cut 1-2-3", "hold 1>2 letter", "put x", "get x lease=1", "get x within=5001", "get x by"}) {
        const auto act = parse_act({}, text);
        ASSERT_FALSE(act.ok()) << text;
        EXPECT_THAT(act.error().message, HasSubstr("; it is ")) << text;
    }
}

TEST(Act, StandsInAPlanInTheOrderOfTime) {
    const auto plan = parse_plan("act 9 start 1\nact 5 crash 1\nact 9 pause 1\n");
    ASSERT_TRUE(plan.ok());
    EXPECT_THAT(to_text(*plan), ::testing::EndsWith("act 5 crash 1\nact 9 start 1\nact 9 pause 1\n"));
    EXPECT_EQ(*parse_plan(to_text(*plan)), *plan);
    for (const char* text :
         {"act 1 crash 4", "act 1 get x by=4", "duration_us 5\nact 6 crash 1", "act 1 grant 1 99999"})
        EXPECT_FALSE(parse_plan(text).ok()) << text;
}

TEST(Act, IsLeftOutByShrinkingUnlessItIsNeeded) {
    const Plan plan = *parse_plan("nodes 5\nact 1 crash 1\nact 2 crash 4\nact 3 cut 1-2\n");
    const Plan smaller =
        shrink(plan, [](const Plan& each) { return to_text(each).find("crash 4") != std::string::npos; });
    ASSERT_EQ(smaller.acts.size(), 1U);
    EXPECT_EQ(contradiction_in(smaller), "");
}

}  // namespace
}  // namespace kvbus::sim
