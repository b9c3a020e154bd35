// The HTTP side on real sockets: what it answers, and that nobody who is slow, endless or many keeps others
// from it.
#include "admin/http_server.h"

#include <array>
#include <atomic>
#include <filesystem>
#include <iterator>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include "admin/http_connection.h"
#include "base/check.h"
#include "base/version.h"
#include "bus/support/await.h"
#include "http/request_reader.h"
#include "system/harness/ports.h"

namespace kvbus::admin::test {
namespace {

using node::Health;
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::StartsWith;

constexpr const char* healthy = "{\"health\":\"true\"}\n";
constexpr const char* half_a_request = "GET /health HTTP/1.1\r\nHost: n1\r\nX-Endless: ";

class HttpServerTest : public testing::Test {
  protected:
    HttpServerTest() { published_.health = Health::good; }

    void open(const Limits& limits = {}) {
        server_.reset();
        auto opened = serve_pages({"127.0.0.1", port()}, published_, limits);
        ASSERT_TRUE(opened.ok()) << opened.error().message;
        server_ = std::move(*opened);
    }
    [[nodiscard]] std::uint16_t port() const { return port_.number(); }

    harness::Port port_;
    Published published_;
    std::unique_ptr<http::Server> server_;
};

TEST_F(HttpServerTest, TellsWhatIsWrong) {
    open();
    EXPECT_THAT(ask(port()), testing::AllOf(StartsWith("HTTP/1.1 200 "), testing::EndsWith(healthy),
                                            HasSubstr("Content-Type: application/json\r\n")));
    const std::pair<Health, const char*> reasons[] = {
        {Health::starting, "starts"}, {Health::no_leader, "no leader"}, {Health::behind, "not caught up"},
        {Health::corrupt, "CORRUPT"}, {Health::no_space, "NOSPACE"},    {Health::memory, "MEMORY"},
        {Health::split, "SPLIT"},     {Health::stopping, "stops"},
    };
    for (const auto& [health, reason] : reasons) {
        published_.health = health;
        const auto answer = ask(port());
        EXPECT_THAT(answer, StartsWith("HTTP/1.1 503 "));
        EXPECT_THAT(answer, HasSubstr("{\"health\":\"false\",\"reason\":\""));
        EXPECT_THAT(answer, HasSubstr(reason));
    }
    EXPECT_THAT(ask(port(), "GET /version HTTP/1.1"), HasSubstr("{\"kvbus\":\"" KVBUS_VERSION "\"}\n"));
}

TEST_F(HttpServerTest, OnlyGetAndHeadOfPagesThatAreThere) {
    open();
    const auto head = ask(port(), "HEAD /health HTTP/1.1");
    EXPECT_THAT(head, StartsWith("HTTP/1.1 200 "));
    EXPECT_THAT(head, testing::EndsWith("\r\n\r\n")) << "no body";
    for (const char* method : {"POST", "PUT", "DELETE", "OPTIONS", "BREW"}) {
        const auto answer = ask(port(), std::string(method) + " /health HTTP/1.1");
        EXPECT_THAT(answer, StartsWith("HTTP/1.1 405 "));
        EXPECT_THAT(answer, HasSubstr("Allow: GET, HEAD\r\n"));
    }
    for (const char* path : {"/index.html", "/healthy", "/health/", "//health", "*"})
        EXPECT_THAT(ask(port(), "GET " + std::string(path) + " HTTP/1.1"), StartsWith("HTTP/1.1 404 "))
            << path;
}

// As load balancers send them.
TEST_F(HttpServerTest, HealthChecksOfAllKindsAreAnswered) {
    open();
    EXPECT_THAT(ask(port(), "GET /health HTTP/1.0", ""), HasSubstr(healthy));
    EXPECT_THAT(ask(port(), "GET /health HTTP/1.1", ""), HasSubstr(healthy)) << "without a Host";
    EXPECT_THAT(ask(port(), "GET /health HTTP/1.1", "Connection: keep-alive\r\n"), HasSubstr(healthy));
    EXPECT_THAT(ask(port(), "GET /health HTTP/1.1", "Content-Length: 0\r\n"), HasSubstr(healthy));
    EXPECT_THAT(ask(port(), "GET /health?verbose=1 HTTP/1.1"), HasSubstr(healthy));
    EXPECT_THAT(ask(port(), "GET /livez?exclude=x&verbose HTTP/1.1"), HasSubstr("[+]loop ok"));
    EXPECT_THAT(ask(port(), "GET /%6cive%7A?a=%zz%&%76erbose HTTP/1.1"), HasSubstr("[+]loop ok"));
    EXPECT_THAT(ask(port(), "\r\nGET /health HTTP/1.1\nHost: n1\n\n"), StartsWith("HTTP/1.1 200 OK\r\n"));
}

// Closing right after the early answer would reset the connection under a client that still sends.
TEST_F(HttpServerTest, AClientMayFinishItsBodyAfterTheAnswer) {
    open();
    const RawConnection sender(port());
    EXPECT_TRUE(sender.send("POST /health HTTP/1.1\r\nContent-Length: 60000\r\n\r\n"));
    const std::string part(100, 'x');
    int parts = 0;
    while (parts < 600 && sender.send(part))
        ++parts;
    EXPECT_EQ(parts, 600);
    EXPECT_THAT(sender.receive_all(), testing::AllOf(StartsWith("HTTP/1.1 405 "), testing::EndsWith("}\n")));
}

TEST_F(HttpServerTest, AChunkedRequestMayComeByteByByte) {
    open();
    for (const std::string chunks : {"0\r\n\r\n", "2\r\nab\r\n0\r\n\r\n"}) {
        const RawConnection sender(port());
        for (const char byte : "POST /health HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks) {
            ASSERT_TRUE(sender.send({&byte, 1}));
            ASSERT_THAT(ask(port()), HasSubstr(healthy));  // Meanwhile the server reads the byte.
        }
        EXPECT_THAT(sender.receive_all(), StartsWith("HTTP/1.1 405 "));
    }
}

TEST(RequestReader, TakesAChunkedBodyByteByByte) {
    const http::ServerOptions options{.answer = {}, .body_bytes_max = 4};
    for (const auto& [chunks, body] :
         {std::pair("0\r\n\r\n", ""), {"2\r\nab\r\n1\r\nc\r\n0\r\n\r\n", "abc"}}) {
        http::RequestReader reader(options);
        std::optional<http::RequestReader::Outcome> outcome;
        for (const char byte :
             std::string("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n") + chunks) {
            ASSERT_FALSE(outcome);
            outcome = reader.take({&byte, 1});
        }
        EXPECT_EQ(std::get<http::Request>(outcome.value()).body, body);
    }
}

TEST_F(HttpServerTest, WhateverHasNoEndIsCutOff) {
    open({.connection_time = hours{1}});
    for (const std::string beginning :
         {"GET /", half_a_request, "POST /health HTTP/1.1\r\nContent-Length: 1000000000000\r\n\r\n",
          "POST /health HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nffffffff\r\n"}) {
        const RawConnection endless(port());
        ASSERT_TRUE(endless.send(beginning));
        const std::string more(1 << 20, 'x');
        int sent_mb = 0;
        while (sent_mb < 100 && endless.send(more))
            ++sent_mb;
        EXPECT_LT(sent_mb, 100) << beginning;
    }
    const RawConnection lines(port());
    ASSERT_TRUE(lines.send("GET /health HTTP/1.1\r\n"));
    int sent = 0;
    while (sent < 1'000'000 && lines.send("X-Another: line\r\n"))
        ++sent;
    EXPECT_LT(sent, 1'000'000);
    EXPECT_THAT(ask(port()), HasSubstr(healthy));
}

// With an hour for each connection only the limit on their number can make room.
TEST_F(HttpServerTest, NewcomersAreServedHoweverManyWait) {
    open({.connection_time = hours{1}});
    std::vector<RawConnection> others;
    for (int i = 0; i < 300; ++i) {
        others.emplace_back(port());
        const char* const says[] = {"", "G", half_a_request};
        EXPECT_TRUE(others.back().send(says[i % 3]));
        if (i % 10 != 0) continue;
        EXPECT_THAT(ask(port()), HasSubstr(healthy)) << "with " << i << " others";
    }
    EXPECT_TRUE(others.front().is_closed_within(seconds{20})) << "the oldest made room";
    EXPECT_FALSE(others.back().is_closed_within(milliseconds{0}));
}

TEST_F(HttpServerTest, NobodyStaysLongerByBeingBusy) {
    open({.connection_time = milliseconds{300}});
    const RawConnection silent(port());
    const RawConnection busy(port());
    ASSERT_TRUE(busy.send(half_a_request));
    int bytes = 0;
    while (bytes < 2000 && !busy.is_closed_within(milliseconds{10}) && busy.send("x"))
        ++bytes;
    EXPECT_LT(bytes, 2000) << "each of them came soon after the one before";
    EXPECT_TRUE(silent.is_closed_within(seconds{20}));
}

TEST_F(HttpServerTest, EndsAtOnceWhateverIsOpen) {
    open({.connection_time = hours{1}});
    std::vector<RawConnection> others;
    for (int i = 0; i < 50; ++i) {
        others.emplace_back(port());
        EXPECT_TRUE(others.back().send(half_a_request));
    }
    EXPECT_THAT(ask(port()), HasSubstr(healthy));
    server_.reset();
    for (const auto& other : others)
        EXPECT_TRUE(other.is_closed_within(seconds{20}));
    open();
    EXPECT_THAT(ask(port()), HasSubstr(healthy)) << "on the same port, at once";
}

TEST_F(HttpServerTest, WhoLeavesBeforeTheAnswerHarmsNobody) {
    open();
    for (int i = 0; i < 200; ++i) {
        const RawConnection hasty(port());
        EXPECT_TRUE(hasty.send("GET /health HTTP/1.1\r\n\r\n"));
    }
    EXPECT_THAT(ask(port()), HasSubstr(healthy));
}

std::ptrdiff_t open_descriptors() {
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
}

// Leaves this process one file descriptor, as long as it lives.
class OneDescriptor {
  public:
    OneDescriptor() {
        KV_CHECK(getrlimit(RLIMIT_NOFILE, &before_) == 0);
        for (int& taken : taken_)  // so that what is open has the lowest numbers, and can be had again
            taken = dup(STDIN_FILENO);
        const int last = taken_.back();
        const rlimit no_more{.rlim_cur = static_cast<rlim_t>(last) + 1, .rlim_max = before_.rlim_max};
        KV_CHECK(setrlimit(RLIMIT_NOFILE, &no_more) == 0);
        close(last);
    }
    ~OneDescriptor() {
        setrlimit(RLIMIT_NOFILE, &before_);
        for (const int taken : std::span(taken_).first(taken_.size() - 1))
            close(taken);
    }
    OneDescriptor(const OneDescriptor&) = delete;
    OneDescriptor& operator=(const OneDescriptor&) = delete;

  private:
    rlimit before_{};
    std::array<int, 50> taken_{};
};

TEST_F(HttpServerTest, WithoutAFileDescriptorLeftTheOldestMakesRoom) {
    open({.connection_time = hours{1}});
    const auto before = open_descriptors();
    const RawConnection idle(port());
    ASSERT_TRUE(bus::test::await([&] { return open_descriptors() == before + 2; })) << "both ends of it";
    {
        const OneDescriptor for_the_client;
        EXPECT_THAT(ask(port()), HasSubstr(healthy));
    }
    EXPECT_TRUE(idle.is_closed_within(seconds{20}));
}

// A start that is refused ends what has hardly begun.
TEST_F(HttpServerTest, EndsWhenItHasJustBegun) {
    for (int i = 0; i < 200; ++i)
        open();
}

TEST_F(HttpServerTest, ManyAtOnceAreAllAnswered) {
    open();
    std::vector<std::jthread> clients;
    clients.reserve(8);
    std::atomic<int> answered = 0;
    for (int i = 0; i < 8; ++i) {
        clients.emplace_back([&] {
            for (int j = 0; j < 100; ++j)
                if (ask(port()).ends_with(healthy)) ++answered;
        });
    }
    clients.clear();
    EXPECT_EQ(answered, 800);
}

}  // namespace
}  // namespace kvbus::admin::test
