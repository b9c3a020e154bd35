// How a connection buffers its output and closes in stages, over a pair of sockets. The tests supply the
// ticks.
#include "etcd/http/connection.h"

#include <array>

#include <gtest/gtest.h>
#include <malloc.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"

namespace kvbus::etcd {
namespace {

std::array<int, 2> socket_pair() {
    std::array<int, 2> ends{};
    KV_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
    return ends;
}

// A client that has asked for a page of one repeated letter.
class PageReader {
  public:
    PageReader(std::size_t bytes, char letter) : page_(bytes, letter) {
        const std::string_view request = "GET / HTTP/1.1\r\nHost: h\r\n\r\n";
        KV_CHECK(write_socket(ends_[0], request).bytes == request.size());
    }
    ~PageReader() { close(ends_[0]); }

    void serve(std::string& spare) {
        ASSERT_TRUE(connection_.turn(spare));
        ASSERT_TRUE(spare.empty());
    }
    // Returns false if nothing has arrived.
    bool read() {
        std::array<char, 64 << 10> buffer{};
        const std::size_t bytes = read_socket(ends_[0], buffer).bytes;
        received_.append(buffer.data(), bytes);
        return bytes > 0;
    }
    [[nodiscard]] bool has_page() const { return received_.ends_with("\r\n\r\n" + page_); }

  private:
    std::shared_ptr<Receiver> answer(Responder& responder) const {
        responder.respond(200, Content::text, page_);
        return nullptr;
    }

    const std::string page_;
    std::string received_;
    const std::array<int, 2> ends_ = socket_pair();
    Connection connection_{
        ends_[1],
        nullptr,
        {.route = [this](const RequestHead& /*head*/, Responder& responder) { return answer(responder); },
         .wake = [] {}}};
};

TEST(SharedOutputBuffer, ASlowReaderKeepsItsBytesWhileOthersAreServed) {
    std::string spare;
    PageReader slow(4 << 20, 's');
    do {
        slow.serve(spare);
        PageReader quick(20'000, 'q');
        quick.serve(spare);
        ASSERT_TRUE(quick.read() && quick.has_page());
        ASSERT_GE(spare.capacity(), 20'000U);
    } while (slow.read());
    EXPECT_TRUE(slow.has_page());
}

TEST(SharedOutputBuffer, DoesNotKeepTheMemoryOfALargeResponse) {
    std::string spare;
    spare.reserve(4 << 20);
    PageReader reader(10, 'x');
    reader.serve(spare);
    EXPECT_LE(spare.capacity(), 512U << 10);
}

TEST(SharedOutputBuffer, IsUsedAgainForTheNextResponse) {
    std::string spare;
    spare.reserve(100'000);
    PageReader reader(10, 'x');
    reader.serve(spare);
    EXPECT_GE(spare.capacity(), 100'000U);
}

TEST(SharedOutputBuffer, AnIdleConnectionDoesNotKeepALargeOneEither) {
    const auto allocated = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
    const std::size_t before = allocated();
    std::string spare;
    spare.reserve(4 << 20);
    PageReader reader(10, 'x');
    reader.serve(spare);
    EXPECT_LT(allocated(), before + (1 << 20));
}

// Each test begins when the server has written its last response.
class LingeringConnection : public testing::Test {
  protected:
    static constexpr int many_ticks = 100;

    static std::shared_ptr<Receiver> answer(const RequestHead& /*head*/, Responder& responder) {
        responder.respond(200, Content::text, "the last response");
        return nullptr;
    }

    void SetUp() override { ASSERT_TRUE(stays_open_after("GET / HTTP/1.0\r\n\r\n")); }
    void TearDown() override { close(client_); }

    bool stays_open_after(std::string_view input) {
        EXPECT_EQ(write_socket(client_, input).bytes, input.size());
        connection_.note_readable();
        return connection_.turn(spare_).has_value();
    }
    [[nodiscard]] Transfer client_reads() const {
        std::array<char, 1024> buffer{};
        return read_socket(client_, buffer);
    }

    const std::array<int, 2> ends_ = socket_pair();
    const int client_ = ends_[0];
    std::string spare_;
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
    EXPECT_TRUE(connection_.turn(spare_).has_value());
    for (int ticks = 0; ticks < many_ticks; ++ticks)
        ASSERT_TRUE(connection_.tick());
    EXPECT_GT(client_reads().bytes, 0U);
    EXPECT_FALSE(connection_.tick());
}

}  // namespace
}  // namespace kvbus::etcd
