// Names that stand for nodes: looked up by a service that may hang, or that gives several addresses, or IPv6
// ones.
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "speed.h"
#include "system/environment_faults/preload.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using namespace std::chrono_literals;

class NamesTest : public SystemTest {
  protected:
    [[nodiscard]] harness::ClusterOptions known_as(const std::string& host) const {
        return {.host = host, .environment = environment()};
    }
    [[nodiscard]] std::vector<std::string> environment() const {
        return {preload("names"), "KVBUS_TEST_NAMES_HANG=" + hang().string()};
    }
    [[nodiscard]] std::filesystem::path hang() const { return dir_ / "hang"; }
    void have_names_hang(bool hanging) const {
        if (hanging) {
            harness::write_file(hang(), "");
        } else {
            std::filesystem::remove(hang());
        }
    }
};

TEST_F(NamesTest, ThatHangWhileANodeDiesHoldUpNobody) {
    harness::Cluster cluster(dir_, known_as("node.test"));
    cluster.start_all();
    Client client({.endpoints = cluster.endpoints(), .stay_on_endpoints = true});
    put(client, "before", "v");
    have_names_hang(true);
    cluster.kill(cluster.wait_for_leader().node);
    // Longer than it takes to notice that nobody is there any more.
    const Instant until = monotonic_now() + 4s;
    for (int i = 0; monotonic_now() < until; ++i) {
        const Instant begin = monotonic_now();
        put(client, "k" + std::to_string(i), "v");
        ASSERT_LT(monotonic_now() - begin, bounds_speed() ? 2s : harness::patience) << "write " << i;
    }
}

TEST_F(NamesTest, ThatAreKnownOnlyLaterAreLookedUpAgain) {
    have_names_hang(true);
    harness::Cluster cluster(dir_, known_as("node.test"));
    for (int node = 0; node < cluster.size(); ++node)
        cluster.start(node);
    harness::wait_for("a node that waits for the others", harness::patience, [&]() -> std::string {
        const auto status = cluster.status(0);
        return status.ok() ? "" : status.error().message;
    });
    have_names_hang(false);
    for (int node = 0; node < cluster.size(); ++node)
        cluster.wait_until_serving(node);
}

TEST_F(NamesTest, MayStandForSeveralAddresses) {
    harness::Cluster cluster(dir_, known_as("two.test"));  // the nodes listen at one of them
    cluster.start_all();
    Client client({.endpoints = cluster.endpoints(), .stay_on_endpoints = true});
    put(client, "k", "v");
}

// As a user of IPv6 alone has it: an address in brackets, or a name.
TEST_F(NamesTest, MayStandForIpv6) {
    const auto ports = harness::reserve_ports({0, 1, 2, 3, 4, 5});
    const auto url = [&](const std::string& host, std::size_t port) {
        return "tcp://" + host + ":" + std::to_string(ports[port].number());
    };
    std::string founders;
    std::string endpoints;
    for (std::size_t i = 0; i < 3; ++i) {
        founders += (i > 0 ? ",n" : "n") + std::to_string(i + 1) + "=" + url("six.test", 2 * i + 1);
        endpoints += (i > 0 ? "," : "") + url(i == 0 ? "[::1]" : "six.test", 2 * i);
    }
    std::vector<std::unique_ptr<harness::Process>> nodes;
    for (std::size_t i = 0; i < 3; ++i) {
        const std::string name = "n" + std::to_string(i + 1);
        nodes.push_back(std::make_unique<harness::Process>(
            harness::CommandLine{
                {harness::kvd_path(), "--name", name, "--data-dir", (dir_ / name).string(), "--listen-client",
                 url("[::1]", 2 * i), "--listen-peer", url("[::1]", 2 * i + 1), "--advertise-client",
                 url("six.test", 2 * i), "--advertise-peer", url("six.test", 2 * i + 1), "--initial-cluster",
                 founders},
                environment()},
            dir_ / (name + ".log")));
    }
    const auto kvctl = [&](const std::vector<std::string>& arguments) {
        harness::CommandLine command{{harness::kvctl_path(), "--endpoints", endpoints, "--dial-timeout",
                                      "20s", "--command-timeout", "20s"},
                                     environment()};
        command.arguments.insert(command.arguments.end(), arguments.begin(), arguments.end());
        return harness::run(command, harness::patience);
    };
    const auto put = kvctl({"put", "k", "v"});
    EXPECT_EQ(put.status(), 0) << put.err;
    const auto health = kvctl({"endpoint", "health", "--cluster"});
    EXPECT_EQ(health.status(), 0) << health.err;
}

TEST_F(NamesTest, ThatHangDoNotKeepAClientFromOtherNodes) {
    harness::Cluster cluster(dir_, {.nodes = 1});
    cluster.start_all();
    have_names_hang(true);
    const Instant begin = monotonic_now();
    const auto finished = harness::run({{harness::kvctl_path(), "--endpoints",
                                         cluster.client_url(0) + ",tcp://node.test:4370", "put", "k", "v"},
                                        environment()},
                                       harness::patience);
    EXPECT_EQ(finished.status(), 0) << finished.err;
    EXPECT_LT(monotonic_now() - begin, bounds_speed() ? 5s : harness::patience);
}

}  // namespace
}  // namespace kvbus
