// Kernels that lack a system call, or refuse it.
#include "system/environment_faults/preload.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using KernelTest = SystemTest;

TEST_F(KernelTest, WithoutSyncFileRangeSnapshotsAreTakenAllTheSame) {
    harness::Cluster cluster(dir_, {.nodes = 1, .environment = {preload("no_sync_file_range")}});
    cluster.start_all();
    Client client({.endpoints = cluster.endpoints()});
    for (int i = 0; i < 5; ++i)
        put(client, "k" + std::to_string(i), std::string(1 << 20, 'x'));
    const auto saved =
        run_kvctl(cluster.endpoint_list(), {"snapshot", "save", (dir_ / "backup.kvb").string()});
    EXPECT_EQ(saved.status(), 0) << saved.err;
    cluster.must_run(0);
}

}  // namespace
}  // namespace kvbus
