// Machines that move and machines that are copied, with what stands on their disks.
#include <filesystem>
#include <string>

#include <gmock/gmock.h>

#include "system/harness/ports.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class AddressesTest : public SystemTest {};

TEST_F(AddressesTest, OfAllNodesMayChangeAtOnce) {
    {
        harness::Cluster before(dir_);
        before.start_all();
        Client client({.endpoints = before.endpoints()});
        put(client, "k", "v");
        for (int node = 0; node < before.size(); ++node)
            EXPECT_EQ(before.stop(node), harness::Ending{.status = 0});
    }
    harness::Cluster moved(dir_);  // at other ports, in the same directories
    moved.set_members_flag("--new-addresses");
    moved.start_all();
    Client client({.endpoints = moved.endpoints()});
    EXPECT_EQ(get(client, "k"), "v");

    const auto all_logs = [&] {
        return harness::read_file(moved.log(0)) + harness::read_file(moved.log(1)) +
               harness::read_file(moved.log(2));
    };
    for (int node = 0; node < moved.size(); ++node) {
        const std::string written = "n" + std::to_string(node + 1) + " is at " + moved.peer_url(node);
        harness::wait_for(written, harness::patience, [&] {
            return all_logs().find(written) == std::string::npos ? "no leader has written it down" : "";
        });
    }
    moved.wait_for_agreement();
    moved.kill({0, 1, 2});
    moved.set_members_flag("");
    moved.start_all();
    EXPECT_EQ(get(client, "k"), "v");
}

// Its disk may not be mounted. Alone it would begin a cluster, and take writes that are lost afterwards.
TEST_F(AddressesTest, AreNothingToBeginAClusterWith) {
    const harness::Cluster cluster(dir_, {.nodes = 1});
    const auto start = [&](const std::string& peer_url) {
        return run_kvd({"--name", "n1", "--data-dir", cluster.data_dir(0), "--listen-client",
                        cluster.client_url(0), "--listen-peer", cluster.peer_url(0), "--new-addresses",
                        "n1=" + peer_url});
    };
    EXPECT_TRUE(refuses(start(cluster.peer_url(0)), 3, {cluster.data_dir(0), "is empty", "mounted"}));
    EXPECT_TRUE(refuses(start("tcp://127.0.0.1:9"), 3, {"--new-addresses", cluster.peer_url(0)}));
}

TEST_F(AddressesTest, TwoProcessesOfOneIdentityAreNoticed) {
    harness::Cluster cluster(dir_);
    cluster.start_all();
    cluster.kill(2);
    const std::string copy = dir_ / "copy";
    std::filesystem::copy(cluster.data_dir(2), copy, std::filesystem::copy_options::recursive);
    cluster.start(2);

    const harness::Port client;
    const harness::Port peer;
    const harness::Process clone({{harness::kvd_path(), "--name", "n3", "--data-dir", copy, "--listen-client",
                                   client.url(), "--listen-peer", peer.url()}},
                                 dir_ / "clone.log");
    std::string log;
    harness::wait_for("a warning", harness::patience, [&] {
        log = harness::read_file(cluster.log(0));
        return log.find("runs twice") == std::string::npos ? "n1 does not notice" : "";
    });
    EXPECT_THAT(log, AllOf(HasSubstr("n3 runs twice"), HasSubstr("at " + cluster.peer_url(2)),
                           HasSubstr("at " + peer.url())));
    Client writer({.endpoints = cluster.endpoints()});
    put(writer, "k", "v");
}

}  // namespace
}  // namespace kvbus
