// How a connection closes in stages, over a pair of sockets. The tests supply the ticks.
#include "etcd/http/connection.h"

#include <array>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"

namespace kvbus::etcd {
namespace {

// Each test begins when the server has written its last response.
class LingeringConnection : public testing::Test {
  protected:
    static constexpr int many_ticks = 100;

    static std::array<int, 2> socket_pair() {
        std::array<int, 2> ends{};
        KV_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
        return ends;
    }
    static std::shared_ptr<Receiver> answer(const RequestHead& /*head*/, Responder& responder) {
        responder.respond(200, Content::text, "the last response");
        return nullptr;
    }

    void SetUp() override { ASSERT_TRUE(stays_open_after("GET / HTTP/1.0\r\n\r\n")); }
    void TearDown() override { close(client_); }

    bool stays_open_after(std::string_view input) {
        EXPECT_EQ(write_socket(client_, input).bytes, input.size());
        connection_.note_readable();
        return connection_.turn().has_value();
    }
    [[nodiscard]] Transfer client_reads() const {
        std::array<char, 1024> buffer{};
        return read_socket(client_, buffer);
    }

    const std::array<int, 2> ends_ = socket_pair();
    const int client_ = ends_[0];
    Connection connection_{ends_[1], nullptr, {.route = answer, .wake = [] {}}};
};

TEST_F(LingeringConnection, EndsItsOutputAtOnceAndClosesWhenTheClientIsQuiet) {
    EXPECT_GT(client_reads().bytes, 0U);
    EXPECT_EQ(client_reads().end, Transfer::End::closed);
    EXPECT_TRUE(connection_.tick());
    EXPECT_FALSE(connection_.tick());
}

TEST_F(LingeringConnection, WaitsForAClientThatKeepsSendingButNotForEver) {
    EXPECT_GT(client_reads().bytes, 0U);
    int ticks = 1;
    while (ticks < many_ticks && stays_open_after("more") && connection_.tick())
        ++ticks;
    EXPECT_EQ(ticks, 20);
}

TEST_F(LingeringConnection, WaitsUntilTheOutputHasArrivedEvenInAShutdown) {
    connection_.shut_down();
    EXPECT_TRUE(connection_.turn().has_value());
    for (int ticks = 0; ticks < many_ticks; ++ticks)
        ASSERT_TRUE(connection_.tick());
    EXPECT_GT(client_reads().bytes, 0U);
    EXPECT_FALSE(connection_.tick());
}

}  // namespace
}  // namespace kvbus::etcd
