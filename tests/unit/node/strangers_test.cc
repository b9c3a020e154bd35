// A node that began a cluster of its own, beside others that take it for a member of theirs.
#include <string>

#include <gmock/gmock.h>

#include "node/health/foreign_peers.h"
#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr Instant start = Instant{} + seconds{100};

wire::Greeting greeting(const std::string& name) {
    return {.name = name, .peer_url = "tcp://" + name + ":4371"};
}

TEST(ForeignPeers, AreKnownByNameUntilTheyAreSilent) {
    ForeignPeers peers;
    EXPECT_FALSE(peers.take_changed(start));
    EXPECT_EQ(peers.deadline(), never);
    peers.greeted(start, NodeId{2}, greeting("n2"));
    peers.greeted(start + seconds{10}, NodeId{1}, greeting("n1"));
    EXPECT_TRUE(peers.take_changed(start + seconds{10}));
    EXPECT_EQ(peers.names(), "n1 (tcp://n1:4371), n2 (tcp://n2:4371)");
    peers.greeted(start + seconds{11}, NodeId{1}, greeting("n1"));
    EXPECT_FALSE(peers.take_changed(start + seconds{11}));
    EXPECT_TRUE(peers.take_changed(peers.deadline()));
    EXPECT_EQ(peers.names(), "n1 (tcp://n1:4371)");
    EXPECT_TRUE(peers.take_changed(peers.deadline()));
    EXPECT_THAT(peers.names(), IsEmpty());
    EXPECT_EQ(peers.deadline(), never);
}

class SplitTest : public ::testing::Test {
  protected:
    void call(Cluster& cluster) {
        const wire::PeerHeader header{
            .cluster = ClusterId{8}, .group = {}, .from = NodeId{5}, .to = NodeId{6}};
        cluster.node(1).peer_frame(cluster.now(), wire::encode_peer_frame(header, greeting("n2")));
        cluster.advance(milliseconds{1});
    }
    [[nodiscard]] static Code code_of(Cluster& cluster, const wire::Request& request) {
        cluster.request(1, "client", request);
        cluster.advance(milliseconds{20});
        return error_in(cluster.replies(1, "client")).code;
    }
};

TEST_F(SplitTest, ANodeThatJustBeganAClusterLeavesClientsToTheOthers) {
    Cluster alone(1);
    alone.advance(seconds{2});
    call(alone);
    EXPECT_EQ(alone.node(1).health(), Health::split);
    const auto alarms = alone.node(1).alarms(alone.now());
    ASSERT_THAT(alarms, SizeIs(1));
    EXPECT_THAT(alarms[0].message, HasSubstr("n2 (tcp://n2:4371)"));
    EXPECT_THAT(alarms[0].message, HasSubstr("--initial-cluster"));
    EXPECT_EQ(code_of(alone, put(1, "k", "v")), Code::wrong_cluster);
    EXPECT_EQ(code_of(alone, {.id = 2, .body = wire::MembersRequest{}}), Code::wrong_cluster);
    EXPECT_EQ(code_of(alone, {.id = 3, .body = wire::StatusRequest{}}), Code::ok);
    alone.restart(1);
    alone.advance(seconds{2});
    call(alone);
    EXPECT_EQ(code_of(alone, put(4, "k", "v")), Code::wrong_cluster) << "nothing was ever written to it";

    alone.advance(seconds{31});
    EXPECT_EQ(alone.node(1).health(), Health::good) << "nobody takes it for another any more";
    EXPECT_EQ(code_of(alone, put(5, "k", "v")), Code::ok);
}

TEST_F(SplitTest, ANodeThatOthersCanReachWaitsForThemBeforeItServes) {
    Config config;
    config.lone_wait = seconds{1};
    Cluster alone(1, config);
    alone.advance(milliseconds{900});
    EXPECT_EQ(code_of(alone, put(1, "k", "v")), Code::unavailable);
    alone.advance(milliseconds{100});
    EXPECT_EQ(code_of(alone, put(2, "k", "v")), Code::ok);
}

// Its address may have been another's, whose cluster still looks for it there.
TEST_F(SplitTest, ANodeThatHasServedForLongServesOn) {
    Cluster alone(1);
    alone.advance(seconds{2});
    ASSERT_EQ(code_of(alone, put(1, "k", "v")), Code::ok);
    alone.advance(seconds{60});
    call(alone);
    EXPECT_EQ(alone.node(1).health(), Health::split);
    EXPECT_EQ(code_of(alone, put(2, "k", "v")), Code::ok);
}

TEST_F(SplitTest, ANodeWithDataServesAndSaysWhatIsWrong) {
    Config config;
    config.snapshots.log_bytes_min = 1000;
    Cluster alone(1, config);
    alone.advance(seconds{2});
    ASSERT_EQ(code_of(alone, put(1, "k", std::string(2000, 'v'))), Code::ok);
    alone.advance(seconds{2});
    ASSERT_TRUE(alone.disk(1).durable.snapshot);
    ASSERT_EQ(code_of(alone, put(2, "k", "v")), Code::ok);
    alone.restart(1);
    alone.advance(seconds{2});
    call(alone);
    EXPECT_EQ(alone.node(1).health(), Health::split);
    EXPECT_EQ(code_of(alone, put(3, "k", "v")), Code::ok);
}

TEST_F(SplitTest, AMemberAmongOthersIsNotAlone) {
    Cluster cluster(3);
    cluster.elect(1);
    cluster.advance(seconds{2});
    call(cluster);
    EXPECT_EQ(cluster.node(1).health(), Health::good);
}

}  // namespace
}  // namespace kvbus::node::testing
