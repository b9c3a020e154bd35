// Tests the change from PUSH and PULL to DEALER and ROUTER, and libzmq's known problems with routing ids.
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "bus/support/client_socket.h"
#include "bus/support/raw_connection.h"
#include "bus/support/test_node.h"

namespace kvbus::bus::test {
namespace {

constexpr NodeId other_node{2};

// Two nodes that send to each other.
struct Pair {
    Pair(PeerSockets of_first, PeerSockets of_second)
        : first({.sockets = of_first}), second({.sockets = of_second}) {
        first.on_loop([&](Loop& loop) { loop.transport().connect({{peer(other_node, second.peer_url())}}); });
        second.on_loop([&](Loop& loop) { loop.transport().connect({{peer(other_node, first.peer_url())}}); });
    }
    TestNode first;
    TestNode second;
};

bool reaches(TestNode& from, TestNode& to, node::Lane lane = node::Lane::control) {
    const std::uint64_t sent = from.stats().peer_frames_out;
    const bool was_sent = await([&] {
        from.send_to_peer(other_node, "hello", lane);
        return from.stats().peer_frames_out > sent;
    });
    return was_sent &&
           to.await_record([&](const Record& record) { return record.peer_frames.size() > sent; });
}

void change_over(TestNode& node) {
    node.on_loop([](Loop& loop) { loop.change_over(); });
    const std::uint64_t turns = node.stats().turns;
    ASSERT_TRUE(node.await_stats([&](const LoopStats& stats) { return stats.turns > turns; }));
}

// libzmq itself gives up for good on a socket of another type.
TEST(ChangeOver, NodesAtAnyTwoStagesReachEachOtherOnBothLanes) {
    const auto stages = {PeerSockets::push_pull, PeerSockets::tentative, PeerSockets::dealer_router};
    for (const PeerSockets of_first : stages) {
        for (const PeerSockets of_second : stages) {
            Pair pair(of_first, of_second);
            for (const node::Lane lane : {node::Lane::control, node::Lane::bulk})
                ASSERT_TRUE(reaches(pair.first, pair.second, lane))
                    << int(of_first) << " to " << int(of_second);
        }
    }
}

// Closing a port and binding it again fails or leaves a gap (libzmq issue 2772).
TEST(ChangeOver, LosesNoFrameAndNoPeer) {
    Pair pair(PeerSockets::push_pull, PeerSockets::push_pull);
    ASSERT_TRUE(reaches(pair.first, pair.second) && reaches(pair.second, pair.first));
    const auto dropped = [&] {
        return pair.first.stats().peer_frames_dropped + pair.second.stats().peer_frames_dropped;
    };
    const std::uint64_t dropped_before = dropped();
    const auto exchange_until = [&](const auto& is_done) {
        return await([&] {
            return reaches(pair.first, pair.second) && reaches(pair.second, pair.first) &&
                   is_done(pair.second.stats());
        });
    };

    change_over(pair.first);
    ASSERT_TRUE(exchange_until([](const LoopStats& stats) { return stats.peer_connections >= 4; }))
        << "two DEALERs are refused";
    change_over(pair.second);
    ASSERT_TRUE(exchange_until([&](const LoopStats& stats) {
        return stats.peer_handshakes == 4 && pair.first.stats().peer_handshakes == 4;
    }));
    ASSERT_TRUE(reaches(pair.first, pair.second) && reaches(pair.second, pair.first));

    EXPECT_EQ(dropped(), dropped_before);
    for (TestNode* node : {&pair.first, &pair.second}) {
        EXPECT_TRUE(node->record().lost.empty());
        for (int connection = 0; connection < 20; ++connection)
            EXPECT_EQ(socket_type_at(node->peer_port()), "ROUTER");
    }
}

TEST(ChangeOver, NewNodesBeginWithRouters) {
    Pair pair(PeerSockets::tentative, PeerSockets::tentative);
    ASSERT_TRUE(reaches(pair.first, pair.second) && reaches(pair.second, pair.first));
    EXPECT_EQ(socket_type_at(pair.first.peer_port()), "ROUTER");
}

TEST(ChangeOver, ANewNodeFallsBackWhenAPeerListensWithPull) {
    TestNode older({.sockets = PeerSockets::push_pull});
    TestNode node({.peers = {peer(other_node, older.peer_url())}, .sockets = PeerSockets::tentative});
    ASSERT_TRUE(node.await_stats([](const LoopStats& stats) { return stats.peers_connected == 1; }));
    ASSERT_TRUE(reaches(node, older));
    EXPECT_EQ(socket_type_at(node.peer_port()), "PULL");
}

TEST(ChangeOver, ANewNodeFallsBackForAnUnknownPushSocketUntilTheChangeOver) {
    TestNode node({.sockets = PeerSockets::tentative});
    ASSERT_TRUE(await([&] {
        (void)RawConnection(node.peer_port()).shake_hands("PUSH");
        return node.stats().peer_handshakes > 0;
    }));
    ClientSocket older(ClientSocket::Kind::push, node.peer_url());
    ASSERT_TRUE(older.send_parts({"two", "parts"}) && older.send("fine"));
    ASSERT_TRUE(node.await_record([](const Record& record) { return !record.peer_frames.empty(); }));
    EXPECT_EQ(node.record().peer_frames.front(), "fine");
    EXPECT_EQ(node.record().bad_peer_frames, 1U);

    change_over(node);
    for (int connection = 0; connection < 20; ++connection)
        EXPECT_EQ(socket_type_at(node.peer_port()), "ROUTER");
}

// A ROUTER ignores a connection whose id an earlier one still holds (libzmq issues 2010 and 4603).
TEST(RoutingIds, NoTwoConnectionsOfANodeHaveTheSame) {
    const harness::Port port;
    RawListener listener(port.number());
    const TestNode node({.peers = {peer(other_node, port.url())}});
    std::set<std::string> handshakes;
    EXPECT_TRUE(await([&] {
        RawConnection connection = listener.accept();
        const std::string ready = connection.read_ready();
        if (ready.find("DEALER") != std::string::npos) handshakes.insert(ready);
        connection.send(zmtp_ready("ROUTER"));
        return handshakes.size() == 10;
    }));
}

// A plain ROUTER neither delivers nor frees the frames of the later ones (libzmq issue 4503).
TEST(RoutingIds, ConnectionsThatClaimOneIdAreAllRead) {
    TestNode node;
    std::vector<RawConnection> claims;
    while (claims.size() < 10) {
        ASSERT_TRUE(claims.emplace_back(node.peer_port()).shake_hands("DEALER", "mine"));
        ASSERT_TRUE(claims.back().send(zmtp_frame("frame", false)));
        ASSERT_TRUE(node.await_record(
            [&](const Record& record) { return record.peer_frames.size() == claims.size(); }));
    }
    EXPECT_EQ(node.record().peer_frames, std::vector<std::string>(10, "frame"));
}

}  // namespace
}  // namespace kvbus::bus::test
