// A node alone on a disk without room.
#include <memory>
#include <string>

#include "system/harness/small_disk.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

class DiskFullTest : public SystemTest {
  protected:
    void SetUp() override {
        if (!harness::may_mount()) GTEST_SKIP() << "mounting a small filesystem takes root, and no chroot";
    }
    void TearDown() override {
        cluster_.reset();
        disk_.reset();
    }

    void start_on_small_disk(std::vector<std::string> flags) {
        cluster_ = std::make_unique<harness::Cluster>(
            dir_, harness::ClusterOptions{.nodes = 1, .flags = std::move(flags)});
        disk_ = std::make_unique<harness::SmallDisk>(dir_ / "disk");
        cluster_->set_data_dir(0, disk_->path() / "data");
        cluster_->start_all();
        cluster_->wait_for_upgraded_directory(0);
        client_ = std::make_unique<Client>(ClientOptions{.endpoints = cluster_->endpoints()});
    }
    void leave_free(std::uint64_t bytes) const { disk_->leave_free(bytes); }
    void make_room() const { disk_->leave_free(400 << 20); }

    std::unique_ptr<harness::SmallDisk> disk_;
    std::unique_ptr<harness::Cluster> cluster_;
    std::unique_ptr<Client> client_;
};

TEST_F(DiskFullTest, BelowItsFloorOfFreeSpaceANodeRefusesWritesUntilThereIsRoom) {
    start_on_small_disk({});  // the floor is 64 MiB by default
    put(*client_, "before", "v");
    leave_free(32 << 20);
    std::string refusal;
    harness::wait_for("a refusal", harness::patience, [&]() -> std::string {
        const auto result = client_->put("during", "v");
        if (result.ok()) return "it accepts writes";
        refusal = result.error().message;
        return result.error().code == Code::no_space ? "" : refusal;
    });
    for (const auto* text : {"n1", "64 MiB", "make room"})
        EXPECT_NE(refusal.find(text), std::string::npos) << refusal;
    EXPECT_EQ(get(*client_, "before"), "v");
    const auto kvctl = [&](const std::vector<std::string>& arguments) {
        return run_kvctl(cluster_->endpoint_list(), arguments);
    };
    EXPECT_NE(kvctl({"alarm", "list"}).out.find(" alarm:NOSPACE "), std::string::npos);
    EXPECT_TRUE(client_->remove("before").ok()) << "what does not grow is taken";
    EXPECT_TRUE(client_->compact(Revision{2}).ok());

    make_room();
    leave_free(8 << 20);
    harness::wait_for("removals to be refused too", harness::patience, [&]() -> std::string {
        const auto result = client_->remove("before");
        return !result.ok() && result.error().code == Code::no_space ? "" : "they are not";
    });

    make_room();
    harness::wait_for("writes to be accepted again", harness::patience, [&]() -> std::string {
        const auto result = client_->put("after", "v");
        return result.ok() ? "" : result.error().message;
    });
    EXPECT_EQ(kvctl({"alarm", "list"}).out, "");
}

TEST_F(DiskFullTest, WithoutAnyRoomANodeStopsAndLosesNothing) {
    constexpr int writes_max = 1000;
    start_on_small_disk({"--disk-free-min", "0"});
    leave_free(0);
    const auto value_of = [](int i) { return std::to_string(i) + std::string(512 << 10, 'x'); };
    int acknowledged = 0;
    for (; acknowledged < writes_max && cluster_->runs(0); ++acknowledged) {
        Client impatient({.endpoints = cluster_->endpoints(), .timeout = std::chrono::seconds{2}});
        if (!impatient.put("k" + std::to_string(acknowledged), value_of(acknowledged)).ok()) break;
    }
    ASSERT_LT(acknowledged, writes_max) << "the disk did not fill up";
    EXPECT_EQ(cluster_->wait_for_ending(0), harness::Ending{.status = 1});
    const auto log = harness::read_file(cluster_->log(0));
    EXPECT_NE(
        log.find("error: cannot write the log in " + cluster_->data_dir(0).string() + ": no space left"),
        std::string::npos)
        << log;

    make_room();
    cluster_->start_all();
    for (int i = 0; i < acknowledged; ++i)
        EXPECT_TRUE(get(*client_, "k" + std::to_string(i)) == value_of(i)) << i;
    put(*client_, "after", "v");
}

}  // namespace
}  // namespace kvbus
