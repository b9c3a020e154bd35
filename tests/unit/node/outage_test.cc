#include "node/health/outage.h"

#include <chrono>

#include <gtest/gtest.h>

namespace kvbus::node {
namespace {

using namespace std::chrono_literals;

constexpr Instant start = Instant{} + 100s;
const std::vector<Member> members{{.id = NodeId{1}, .name = "n1", .peer_url = "tcp://a:1"},
                                  {.id = NodeId{2}, .name = "n2", .peer_url = "tcp://b:1"},
                                  {.id = NodeId{3}, .name = "n3", .peer_url = "tcp://c:1"}};

TEST(Outage, IsToldAfterAWhileAndThenNowAndThen) {
    Outage outage;
    EXPECT_EQ(outage.deadline(), never);
    EXPECT_FALSE(outage.is_report_due(start, false));
    EXPECT_FALSE(outage.is_report_due(start + 4s, false));
    EXPECT_EQ(outage.deadline(), start + 5s);
    EXPECT_TRUE(outage.is_report_due(start + 5s, false));
    EXPECT_FALSE(outage.is_report_due(start + 6s, false));
    EXPECT_TRUE(outage.is_report_due(start + 35s, false));
}

TEST(Outage, BeginsAnewWhenItServedMeanwhile) {
    Outage outage;
    EXPECT_FALSE(outage.is_report_due(start, false));
    EXPECT_FALSE(outage.is_report_due(start + 4s, true));
    EXPECT_EQ(outage.deadline(), never);
    EXPECT_FALSE(outage.is_report_due(start + 6s, false));
    EXPECT_TRUE(outage.is_report_due(start + 11s, false));
}

TEST(Outage, SaysWhoIsHeardAndWhoIsNot) {
    Outage outage;
    (void)outage.is_report_due(start, false);
    EXPECT_EQ(outage.describe(start + 7s, NodeId{1}, members),
              "for 7 s; it hears nothing from n2 (tcp://b:1), n3 (tcp://c:1)");
    outage.heard(start + 3s, NodeId{2});
    outage.heard(start + 1s, NodeId{3});
    EXPECT_EQ(outage.describe(start + 7s, NodeId{1}, members),
              "for 7 s; it hears n2, and nothing from n3 (tcp://c:1)");
    outage.heard(start + 6s, NodeId{3});
    EXPECT_EQ(outage.describe(start + 7s, NodeId{1}, members), "for 7 s; it hears n2, n3");
}

}  // namespace
}  // namespace kvbus::node
