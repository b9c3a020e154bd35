// Two clusters where one is meant: a node that began its own, and one that was restored from a backup.
#include <string>

#include <gmock/gmock.h>

#include "system/system_test.h"

namespace kvbus {
namespace {

using testing::HasSubstr;

class ClustersTest : public SystemTest {};

// The line that names the others is missing from its settings.
TEST_F(ClustersTest, ANodeThatBeganItsOwnServesNobodyBesideTheOthers) {
    harness::Cluster cluster(dir_);
    cluster.start(0);
    cluster.start(1);
    (void)cluster.wait_for_leader();
    cluster.set_members_flag("");
    cluster.start(2);
    std::string all;
    for (int node = 0; node < cluster.size(); ++node)
        all += (node == 0 ? "" : ",") + cluster.client_url(node);
    std::string alarms;
    harness::wait_for("an alarm", harness::patience, [&] {
        alarms = run_kvctl(cluster.client_url(2), {"alarm", "list"}).out;
        const bool names_both = alarms.find(cluster.peer_url(0)) != std::string::npos &&
                                alarms.find(cluster.peer_url(1)) != std::string::npos;
        return names_both ? "" : "n3 does not notice";
    });
    EXPECT_THAT(alarms, HasSubstr("SPLIT"));
    EXPECT_EQ(run_kvctl(all, {"endpoint", "health"}).status(), exit_unhealthy);

    for (int i = 0; i < 40; ++i) {
        const std::string key = "s/" + std::to_string(i);
        ASSERT_EQ(run_kvctl(all, {"put", key, "v"}).status(), 0);
        ASSERT_EQ(run_kvctl(all, {"get", key}).out, key + "\nv\n");
    }
    cluster.kill(2);
    cluster.start(2);
    harness::wait_for("the alarm after a restart", harness::patience, [&] {
        const auto put = run_kvctl(cluster.client_url(2), {"put", "k", "v"});
        return put.err.find("--initial-cluster") == std::string::npos ? "n3 serves" : "";
    });
}

TEST_F(ClustersTest, EndpointsOfTwoAreRefused) {
    harness::Cluster cluster(dir_, {.nodes = 2});
    cluster.set_members_flag("");
    cluster.start(0);
    cluster.start(1);
    // A node that has not started yet, or answers late, is not waited for.
    harness::wait_for("a refusal", harness::patience, [&] {
        const auto put = run_kvctl(cluster.endpoint_list(), {"put", "k", "v"});
        return put.err.find("different clusters") == std::string::npos ? "kvctl picks one of them" : "";
    });
}

TEST_F(ClustersTest, AProgramFromBeforeDoesNotWriteToARestoredCluster) {
    harness::Cluster cluster(dir_, {.nodes = 1});
    cluster.start_all();
    Client before({.endpoints = cluster.endpoints()});
    put(before, "k", "v");
    const std::string backup = dir_ / "backup.kvb";
    const std::string restored = dir_ / "restored";
    ASSERT_EQ(run_kvctl(cluster.client_url(0), {"snapshot", "save", backup}).status(), 0);
    ASSERT_EQ(
        run_kvctl(cluster.client_url(0), {"snapshot", "restore", backup, "--data-dir", restored}).status(),
        0);
    cluster.kill(0);
    cluster.set_data_dir(0, restored);
    cluster.start_all();

    const auto written = before.put("late", "v");
    ASSERT_FALSE(written.ok());
    EXPECT_EQ(written.error().code, Code::wrong_cluster) << written.error().message;
    Client anew({.endpoints = cluster.endpoints()});
    EXPECT_EQ(get(anew, "k"), "v");
    EXPECT_EQ(get(anew, "late"), "(none)");
}

}  // namespace
}  // namespace kvbus
