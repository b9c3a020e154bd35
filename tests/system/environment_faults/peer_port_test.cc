// The ROUTER at the port for nodes: new nodes begin with it, and no connection to it ends a node.
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "bus/support/raw_connection.h"
#include "speed.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using PeerPortTest = SystemTest;

TEST_F(PeerPortTest, FoundersJoinersAndEmptyDisksBeginWithARouter) {
    harness::Cluster cluster(dir_, {.joiners = 1});
    cluster.start_all();
    cluster.start(3);
    cluster.wait_until_voting(3);
    for (int node = 0; node < cluster.size(); ++node)
        EXPECT_EQ(harness::read_file(cluster.log(node)).find("PUSH"), std::string::npos) << node;

    const int emptied = cluster.wait_for_leader().node;
    cluster.kill(emptied);
    cluster.wait_for_leader();
    std::filesystem::remove_all(cluster.data_dir(emptied));
    cluster.start(emptied);
    for (int node = 0; node < cluster.size(); ++node) {
        cluster.wait_for_newest_level(node);
        EXPECT_EQ(bus::test::socket_type_at(cluster.peer_port(node)), "ROUTER");
    }
}

TEST_F(PeerPortTest, StrangersEndNoNode) {
    using bus::test::RawConnection;
    const char* const wanted = std::getenv("KVBUS_TEST_CONNECTIONS");
    const int connections = wanted != nullptr ? std::stoi(wanted) : 3000;
    harness::Cluster cluster(dir_);
    cluster.start_all();
    if (!bounds_speed()) cluster.disable_election_timeout();
    const harness::Leader leader = cluster.wait_for_leader();
    cluster.wait_until_connected(leader.node);
    const std::uint16_t port = cluster.peer_port(leader.node);
    Client client({.endpoints = cluster.endpoints()});
    const auto members = client.members();
    ASSERT_TRUE(members.ok());

    // Ids of the form that libzmq assigns, and those that a peer might have; each is claimed twice.
    std::vector<std::string> ids{std::string(5, '\0'), std::string("\0\x6b\x8b\x45\x67", 5),
                                 std::string(200, 'x')};
    for (const Member& member : members->members)
        ids.insert(ids.end(), {member.name, std::to_string(member.id.value)});
    const std::string garbage = bus::test::zmtp_frame("\xdd\xff\xff\xff\xff", false);
    std::vector<RawConnection> claims;
    for (std::size_t i = 0; i < 2 * ids.size(); ++i) {
        ASSERT_TRUE(claims.emplace_back(port).shake_hands("DEALER", ids[i / 2]));
        claims.back().send(garbage);
    }
    for (int i = 0; i < connections; ++i) {
        RawConnection anonymous(port);
        ASSERT_TRUE(anonymous.shake_hands("DEALER")) << i;
        if (i % 3 == 1) anonymous.send(garbage);
        if (i % 3 == 2) anonymous.send(std::string(100, static_cast<char>(i)));  // not even ZMTP
        anonymous.reset();
        ASSERT_TRUE(i % 100 != 0 || client.put("key", std::to_string(i)).ok()) << i;
    }

    const int follower = (leader.node + 1) % cluster.size();  // connects anew while the claims stand
    for (int node = 0; node < cluster.size(); ++node)
        cluster.must_run(node);
    cluster.kill(follower);
    ASSERT_TRUE(client.put("key", "last").ok());
    cluster.start(follower);
    cluster.wait_for_agreement();
    EXPECT_EQ(cluster.wait_for_leader().term, leader.term);
    const auto status = cluster.status(leader.node);
    ASSERT_TRUE(status.ok());
    EXPECT_GT(status->bad_peer_frames, 0U);
    std::printf("%d anonymous connections and %zu claimed ids; the leader's peak memory: %d MiB\n",
                connections, claims.size(), static_cast<int>(status->rss_peak_bytes >> 20));
}

}  // namespace
}  // namespace kvbus
