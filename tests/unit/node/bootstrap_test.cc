// A new cluster serves its first request at the highest level that all its members read.
#include <string>

#include <gmock/gmock.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class BootstrapTest : public ::testing::Test {
  protected:
    static Config waiting(Config config = {}) {
        config.bootstrap_wait = 3s;
        return config;
    }
    static Code code_at(Cluster& cluster, int node, const std::string& address) {
        return end_of(cluster, node, address).value_or(End{.code = Code::timeout}).code;
    }

    const std::string large_ = std::string(machine::early_value_bytes_max + 1, 'v');
};

TEST_F(BootstrapTest, EveryNodeTakesALargeValueAsItsFirstRequest) {
    for (const int size : {1, 3}) {
        Cluster cluster(size, waiting());
        for (int node = 1; node <= size; ++node)
            cluster.request(node, "client", put(1, "k", large_));
        cluster.advance(2s);
        for (int node = 1; node <= size; ++node)
            EXPECT_EQ(code_at(cluster, node, "client"), Code::ok) << node << " of " << size;
    }
}

TEST_F(BootstrapTest, WaitsForAMemberThatStartsLate) {
    Cluster cluster(3, waiting());
    cluster.cut(3);
    cluster.request(1, "writer", put(1, "k", large_));
    cluster.request(2, "reader", get(1, "k"));
    cluster.request(2, "local", get(1, "k", /*serializable=*/true));
    cluster.advance(1500ms);
    ASSERT_TRUE(cluster.node(1).core().role().leader);
    EXPECT_FALSE(cluster.node(1).serving());
    EXPECT_TRUE(cluster.replies(2, "reader").empty());
    EXPECT_EQ(cluster.replies(2, "local").size(), 1U);

    cluster.heal();
    cluster.advance(1s);
    EXPECT_EQ(code_at(cluster, 1, "writer"), Code::ok);
    EXPECT_EQ(cluster.replies(2, "reader").size(), 1U);
    EXPECT_TRUE(cluster.node(1).serving());
    EXPECT_EQ(cluster.node(1).status(cluster.now()).requests_under_way, 0U);
}

TEST_F(BootstrapTest, ALargeValueWaitsBeyondHalfOfItsTimeout) {
    Cluster cluster(3, waiting());
    cluster.cut(3);
    cluster.request(1, "writer", put(1, "k", large_));
    cluster.advance(2600ms);
    cluster.heal();
    cluster.advance(1s);
    EXPECT_EQ(code_at(cluster, 1, "writer"), Code::ok);
}

// The absent member may run an older release.
TEST_F(BootstrapTest, AMajorityServesAtTheFirstLevelAfterTheWait) {
    Cluster cluster(3, waiting());
    cluster.cut(3);
    cluster.request(1, "client", put(1, "k", "v"));
    cluster.advance(2600ms);
    EXPECT_EQ(code_at(cluster, 1, "client"), Code::ok) << "after half of its timeout";
    EXPECT_FALSE(cluster.node(1).serving());
    cluster.advance(2s);
    EXPECT_TRUE(cluster.node(1).serving());
    EXPECT_EQ(cluster.node(1).machine().level(), machine::level_first);

    cluster.restart(1);
    cluster.advance(2s);
    EXPECT_TRUE(cluster.node(1).serving()) << "only the first start waits";
}

TEST_F(BootstrapTest, DoesNotWaitForAnOlderRelease) {
    Cluster cluster(3, waiting());
    cluster.cut(3);
    cluster.deliver(1, cluster.frame(3, 1, wire::Greeting{.name = "n3", .reads = machine::level_first}));
    cluster.request(1, "client", put(1, "k", "v"));
    cluster.advance(2s);
    EXPECT_EQ(code_at(cluster, 1, "client"), Code::ok);
}

TEST_F(BootstrapTest, HeldRequestsAreBoundedAndExpireWithoutEffect) {
    Cluster cluster(3, waiting({.in_flight_requests_max = 1, .request_timeout = 2s}));
    cluster.cut(1);
    cluster.request(1, "first", put(1, "k", "v"));
    cluster.request(1, "second", put(1, "k", "v"));
    cluster.advance(2s);
    EXPECT_EQ(code_at(cluster, 1, "first"), Code::unavailable);
    EXPECT_EQ(code_at(cluster, 1, "second"), Code::overloaded);

    cluster.heal();
    cluster.request(1, "third", put(1, "k", "v"));
    cluster.advance(2s);
    EXPECT_EQ(code_at(cluster, 1, "third"), Code::ok);
    EXPECT_EQ(version_of(cluster, 1, "k"), 1U);
}

}  // namespace
}  // namespace kvbus::node::testing
