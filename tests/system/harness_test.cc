// The harness notices a node that ends without the test's knowledge.
#include <filesystem>
#include <optional>
#include <string>

#include <signal.h>

#include "system/system_test.h"

namespace kvbus {
namespace {

class HarnessTest : public SystemTest {
  protected:
    void crash_node() {
        cluster_->start_all();
        ASSERT_EQ(kill(cluster_->pid(0), SIGKILL), 0);
        harness::wait_for("n1 to end", harness::patience, [&] { return cluster_->runs(0) ? "it runs" : ""; });
    }

    harness::TestDir own_{"own", dir_.path()};  // Its failures are expected, so they must not reach dir_.
    std::optional<harness::Cluster> cluster_{std::in_place, own_, harness::ClusterOptions{.nodes = 1}};
};

TEST_F(HarnessTest, ReportsACrashAtTheNextStepAndAtTheEnd) {
    crash_node();
    EXPECT_THROW(cluster_->start(0), harness::Failure);
    EXPECT_THROW(cluster_->kill(0), harness::Failure);
    EXPECT_THROW(cluster_->stop(0), harness::Failure);
    cluster_.reset();
    EXPECT_EQ(own_.failures(), "n1 unexpectedly ended by signal 9\n");
}

TEST_F(HarnessTest, AcceptsAnEndingThatTheTestWaitsFor) {
    crash_node();
    EXPECT_EQ(cluster_->wait_for_ending(0), harness::Ending{.signal = SIGKILL});
    cluster_.reset();
    EXPECT_EQ(own_.failures(), "");
}

TEST_F(HarnessTest, RequiresStatusZeroAtAStop) {
    const std::filesystem::path program = own_ / "ends-by-the-signal";
    harness::write_file(program, "#!/bin/sh\nexec sleep 600\n");
    std::filesystem::permissions(program, std::filesystem::perms::owner_all);
    cluster_->set_program(0, program);
    cluster_->start(0);
    EXPECT_THROW(cluster_->stop(0), harness::Failure);
}

}  // namespace
}  // namespace kvbus
