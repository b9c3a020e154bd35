// The HTTP side of a node in trouble: starts that are refused, addresses that are taken, connections that say
// nothing or do not end, and a node that cannot do all that it is asked for.
#include <filesystem>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "admin/http_connection.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using admin::test::ask;
using admin::test::RawConnection;
using testing::HasSubstr;
using testing::StartsWith;

std::string loopback_at(const harness::Port& port) {
    return "127.0.0.1:" + std::to_string(port.number());
}

void wait_for_health(const harness::Port& port, const std::string& wanted) {
    harness::wait_for("/health to say " + wanted, harness::patience, [&] {
        const auto answer = ask(port.number());
        return answer.find(wanted) == std::string::npos ? "it says '" + answer + "'" : "";
    });
}

class HttpTest : public SystemTest {
  protected:
    [[nodiscard]] std::string data(const std::string& name) const { return (dir_ / name).string(); }

    harness::Port http_;
    harness::Port client_port_, peer_port_;  // for a second node
};

TEST_F(HttpTest, AStartThatIsRefusedSaysWhyAndEnds) {
    std::filesystem::create_directory(data("letters"));
    harness::write_file(dir_ / "letters" / "a.txt", "mine");
    for (int i = 0; i < 30; ++i) {
        const auto refused =
            run_kvd({"--data-dir", data("letters"), "--listen-client", client_port_.url(), "--listen-peer",
                     peer_port_.url(), "--listen-http", loopback_at(http_)});
        ASSERT_TRUE(refuses(refused, exit_configuration, {data("letters"), "is not empty"}));
    }
}

TEST_F(HttpTest, ANodeThatIsStartedTwiceIsToldSo) {
    harness::Cluster cluster(dir_, {.nodes = 1, .flags = {"--listen-http", loopback_at(http_)}});
    cluster.start_all();
    for (int i = 0; i < 10; ++i) {
        ASSERT_TRUE(refuses(harness::run(cluster.command(0)), exit_error,
                            {cluster.data_dir(0).string(), "another kvd"}));
    }
    wait_for_health(http_, "true");
}

TEST_F(HttpTest, TwoNodesCannotHaveOneAddress) {
    harness::Cluster cluster(dir_, {.nodes = 1, .flags = {"--listen-http", loopback_at(http_)}});
    cluster.start_all();
    const auto other = run_kvd({"--data-dir", data("other"), "--listen-client", client_port_.url(),
                                "--listen-peer", peer_port_.url(), "--listen-http", loopback_at(http_)});
    EXPECT_TRUE(refuses(other, exit_error, {loopback_at(http_), "--listen-http", "another process"}));
    EXPECT_TRUE(std::filesystem::is_empty(data("other"))) << "nobody has heard of that node";

    const auto elsewhere = run_kvd({"--data-dir", data("other"), "--listen-client", client_port_.url(),
                                    "--listen-peer", peer_port_.url(), "--listen-http", "192.0.2.1:4372"});
    EXPECT_TRUE(refuses(elsewhere, exit_error, {"192.0.2.1:4372", "this machine does not have"}));
}

TEST_F(HttpTest, ListensOnTheSameAddressAfterEachRestart) {
    harness::Cluster cluster(dir_, {.nodes = 1, .flags = {"--listen-http", loopback_at(http_)}});
    for (int i = 0; i < 5; ++i) {
        cluster.start_all();
        const RawConnection idle(http_.number());
        wait_for_health(http_, "true");
        cluster.kill(0);
    }
}

TEST_F(HttpTest, ListensOnIpv6) {
    const auto address = "[::1]:" + std::to_string(http_.number());
    harness::Cluster cluster(dir_, {.nodes = 1, .flags = {"--listen-http", address}});
    cluster.start_all();
    const auto health = [&] {
        return ask(http_.number(), "GET /health HTTP/1.0", "", admin::test::Loopback::ipv6);
    };
    harness::wait_for("the node to catch up", harness::patience, [&] {
        return health().find("not caught up") == std::string::npos ? "" : "it has not";
    });
    EXPECT_THAT(health(), HasSubstr("{\"health\":\"true\"}"));
}

TEST_F(HttpTest, IdleConnectionsHoldUpNeitherHealthNorAStop) {
    harness::Cluster cluster(dir_, {.nodes = 1, .flags = {"--listen-http", loopback_at(http_)}});
    cluster.start_all();
    wait_for_health(http_, "true");
    std::vector<RawConnection> others;
    for (int i = 0; i < 200; ++i) {
        others.emplace_back(http_.number());
        EXPECT_TRUE(others.back().send(i % 2 == 0 ? "" : "GET /health HTTP/1.1\r\nX-Sl"));
    }
    EXPECT_THAT(ask(http_.number()), HasSubstr("{\"health\":\"true\"}"));
    EXPECT_EQ(cluster.stop(0), harness::Ending{.status = 0});
}

// A node of 300 MiB is one that keeps what it is sent.
TEST_F(HttpTest, AHeadWithoutAnEndTakesNoMemory) {
    harness::Cluster cluster(dir_, {.nodes = 1, .flags = {"--listen-http", loopback_at(http_)}});
    cluster.start_all();
    const RawConnection endless(http_.number());
    ASSERT_TRUE(endless.send("GET /health HTTP/1.1\r\nX-Endless: "));
    const std::string more(1 << 20, 'x');
    int sent_mb = 0;
    while (sent_mb < 300 && endless.send(more))
        ++sent_mb;
    EXPECT_LT(sent_mb, 300);
    const auto status = cluster.status(0);
    ASSERT_TRUE(status.ok()) << status.error().message;
    EXPECT_LT(status->rss_peak_bytes, 200U << 20);
}

TEST_F(HttpTest, TellsOfALackOfMemoryAndOfItsEnd) {
    harness::Cluster cluster(dir_, {.nodes = 1,
                                    .flags = {"--listen-http", loopback_at(http_), "--memory-limit", "4MiB",
                                              "--history-bytes", "1MiB"}});
    cluster.start_all();
    wait_for_health(http_, "true");
    Client client({.endpoints = cluster.endpoints()});
    for (int i = 0; i < 1000 && client.put("big/" + std::to_string(i), std::string(64 << 10, 'v')).ok();
         ++i) {
    }
    wait_for_health(http_, "MEMORY");
    EXPECT_THAT(ask(http_.number()), StartsWith("HTTP/1.1 503 "));
    EXPECT_EQ(run_kvctl(cluster.endpoint_list(), {"del", "--prefix", "big/"}).status(), 0);
    wait_for_health(http_, "true");
}

TEST_F(HttpTest, TellsThatThereIsNoLeader) {
    harness::Cluster cluster(dir_);
    auto command = cluster.command(0);
    command.arguments.insert(command.arguments.end(), {"--listen-http", loopback_at(http_)});
    const harness::Process watched(command, cluster.log(0));
    cluster.start(1);
    wait_for_health(http_, "true");
    cluster.kill(1);
    wait_for_health(http_, "\"no leader\"");
    cluster.start(1);
    wait_for_health(http_, "true");
}

}  // namespace
}  // namespace kvbus
