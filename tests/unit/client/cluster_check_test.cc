// A session whose endpoints may belong to two clusters.
#include "unit/client/session_fixture.h"

namespace kvbus::client {
namespace {

class ClusterCheckTest : public SessionTest {
  protected:
    ClusterCheckTest() {
        options.compare_clusters = true;
        start_connected();
        put("a");
    }
    void answer_as(std::uint64_t number, std::uint64_t its_cluster) {
        cluster = its_cluster;
        answer_members(number, one_sent_to(number), {});
        advance({});
    }
    void expect_the_put() { EXPECT_TRUE(std::holds_alternative<machine::Command>(one_sent_to(1).body)); }
};

TEST_F(ClusterCheckTest, TwoClustersAreRefusedUntilTheyAreOne) {
    answer_as(1, 9);
    answer_as(2, 9);
    expect_silence(1);
    answer_as(3, 8);
    EXPECT_EQ(outcome(), Code::wrong_cluster);
    EXPECT_THAT(last_message, testing::StartsWith(url(1) + " and " + url(3)));
    expect_silence(1);

    put("b");
    for (const int number : {1, 2, 3})
        answer_as(number, 8);
    expect_the_put();
}

TEST_F(ClusterCheckTest, ANodeThatIsDownOrRefusesIsNotWaitedFor) {
    lose(2, "connection refused");
    refuse(3, one_sent_to(3), Code::wrong_cluster);
    answer_as(1, 8);
    expect_the_put();
}

TEST_F(ClusterCheckTest, ASilentNodeIsWaitedForBriefly) {
    answer_as(1, 9);
    advance(49ms);
    expect_silence(1);
    advance(1ms);
    expect_the_put();
}

}  // namespace
}  // namespace kvbus::client
