#include "bus/loop.h"

#include <filesystem>
#include <utility>

#include <gtest/gtest.h>

#include "base/clock.h"
#include "base/wake.h"
#include "bus/support/client_socket.h"
#include "bus/support/raw_connection.h"
#include "bus/support/test_node.h"
#include "speed.h"

namespace kvbus::bus::test {
namespace {

using namespace std::chrono_literals;

Error error_of(const std::string& client_url, const std::string& peer_url) {
    const auto loop = Loop::open({.listen_client = parsed(client_url), .listen_peer = parsed(peer_url)});
    return loop.ok() ? Error{Code::ok, "no error"} : loop.error();
}

TEST(Loop, NamesTheAddressThatIsInUse) {
    TestNode node;
    const harness::Port free;
    for (const auto& [client, peer] :
         {std::pair{node.client_url(), free.url()}, {free.url(), node.peer_url()}}) {
        const Error error = error_of(client, peer);
        EXPECT_EQ(error.code, Code::in_use);
        EXPECT_NE(error.message.find(client == free.url() ? peer : client), std::string::npos)
            << error.message;
        EXPECT_EQ(error.message.find('\n'), std::string::npos);
    }
    EXPECT_EQ(error_of(free.url(), harness::Port().url()).code, Code::ok);
}

// Its network may come up after the process did, so this is not for good.
TEST(Loop, MayFindAnAddressLater) {
    const harness::Port free;
    for (const std::string absent : {"tcp://192.0.2.1:4370", "tcp://wg7:4370", "tcp://[2001:db8::1]:4370"}) {
        for (const auto& [client, peer] : {std::pair{absent, free.url()}, {free.url(), absent}}) {
            const Error error = error_of(client, peer);
            EXPECT_EQ(error.code, Code::io) << absent << ": " << error.message;
            EXPECT_NE(error.message.find(absent), std::string::npos) << error.message;
        }
    }
}

TEST(Loop, ListensOnIpv6) {
    const harness::Port port;
    const std::string url = "tcp://[::1]:" + std::to_string(port.number());
    if (!std::filesystem::exists("/proc/net/if_inet6")) GTEST_SKIP() << "this kernel has no IPv6";
    EXPECT_EQ(error_of(url, port.url()).code, Code::ok);
}

TEST(Loop, CallsASourceWhileItIsReadable) {
    const harness::Port client;
    const harness::Port peer;
    auto loop = Loop::open({.listen_client = parsed(client.url()), .listen_peer = parsed(peer.url())});
    ASSERT_TRUE(loop.ok());

    struct Idle final : Handler {
        void client_frame(Instant, const node::Route&, std::string_view) override {}
        void surplus_client_frame(Instant, const node::Route&, std::string_view) override {}
        void peer_frame(Instant, std::string_view, std::string_view) override {}
        void bad_client_frame() override {}
        void bad_peer_frame() override {}
        void peer_lost(Instant, NodeId) override {}
        void turn(Instant) override { ++turns; }
        [[nodiscard]] Instant deadline() const override { return never; }
        int turns = 0;
    } handler;
    Wake ready;
    Wake quiet;
    ready.wake();
    int calls = 0;
    (*loop)->add_source(ready.fd(), [&] {
        EXPECT_EQ(handler.turns, calls) << "a turn follows each call";
        if (++calls < 3) return;
        ready.clear();
        (*loop)->stop();
    });
    (*loop)->add_source(quiet.fd(), [] { FAIL() << "was never woken"; });
    (*loop)->run(handler);
    EXPECT_EQ(calls, 3);
    EXPECT_GE(handler.turns, 3);
}

// A frame may have arrived while the previous one was handled.
TEST(Loop, DoesNotBackdateTheFramesOfATurn) {
    constexpr std::size_t frames = 500;
    TestNode node;
    ClientSocket client(ClientSocket::Kind::dealer, node.client_url());
    node.on_loop([&](Loop&) {
        for (std::size_t sent = 0; sent < frames; ++sent)
            EXPECT_TRUE(client.send("frame"));
    });
    ASSERT_TRUE(node.await_record([&](const Record& record) { return record.requests.size() == frames; }));

    const Record record = node.record();
    for (std::size_t at = 1; at < frames; ++at)
        ASSERT_GE(record.requests[at].time, record.requests[at - 1].handled) << at;
}

TEST(Loop, GivesATurnAtTheDeadlineAndNotBefore) {
    std::vector<Instant> deadlines;
    Record record;
    {
        TestNode node({.deadline = [&](Instant now) { return deadlines.emplace_back(now + 1500us); }});
        ASSERT_TRUE(node.await_record([](const Record& sofar) { return sofar.turns >= 100; }));
        record = node.record();
    }
    std::size_t early = 0;
    for (std::size_t i = 0; i < record.turn_times.size(); ++i) {
        if (record.turn_times[i] < deadlines[i]) ++early;
    }
    // The first turn is for what came in before the loop ran, and one or two may be for libzmq's own sake.
    EXPECT_LE(early, 3U);
}

TEST(Loop, DoesNotSpin) {
    const Instant end = monotonic_now() + 300ms;
    TestNode node({.deadline = [&](Instant now) { return now < end ? end : never; }});
    EXPECT_TRUE(node.await_record([&](const Record& record) { return record.last_turn >= end; }));
    EXPECT_LE(node.record().turns, 20U);
    if (bounds_speed()) {
        EXPECT_LT(node.stats().busy, 200ms);
    }
}

TEST(Loop, SaysInWhichTurnsItsAnswersPileUp) {
    TestNode node;
    RawConnection deaf(node.client_port());
    ASSERT_TRUE(deaf.shake_hands("DEALER"));
    ASSERT_TRUE(deaf.send(zmtp_frame("tell me everything", false)));
    ASSERT_TRUE(node.await_record([](const Record& record) { return !record.requests.empty(); }));
    const auto route = node.record().requests[0].route;
    const auto piles_up_after = [&](std::size_t bytes) {
        bool piles_up = false;
        node.on_loop([&](Loop& loop) {
            loop.replies().send(route, std::string(bytes, 'x'));
            piles_up = loop.replies().pile_up();
        });
        return piles_up;
    };
    EXPECT_FALSE(piles_up_after(64 << 10));
    node.reply(route, std::string(16 << 20, 'x'));
    EXPECT_TRUE(piles_up_after(64 << 10));
    const std::uint64_t turns = node.stats().turns;
    ASSERT_TRUE(node.await_stats([&](const LoopStats& stats) { return stats.turns > turns; }));
    EXPECT_FALSE(piles_up_after(1)) << "a later turn has sent next to nothing";
}

TEST(Loop, SaysHowBusyItIs) {
    TestNode node({.echo = true, .deadline = [](Instant now) { return now + 10ms; }});
    EXPECT_TRUE(node.await_stats([](const LoopStats& stats) { return stats.busy_share > 0; }));
    const LoopStats stats = node.stats();
    EXPECT_LE(stats.busy_share, 1.0);
    EXPECT_GT(stats.turns, 0U);
}

}  // namespace
}  // namespace kvbus::bus::test
