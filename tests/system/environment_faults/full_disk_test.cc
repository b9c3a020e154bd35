// Disks that fill up under a cluster, each node's on its own.
#include <atomic>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "system/harness/small_disk.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

constexpr std::uint64_t mebibyte = 1 << 20;

class FullDiskTest : public SystemTest {
  protected:
    void SetUp() override {
        if (!harness::may_mount()) GTEST_SKIP() << "mounting small filesystems takes root, and no chroot";
    }
    void TearDown() override {
        cluster_.reset();
        disks_.clear();
    }

    void start(std::vector<std::string> flags = {}) {
        cluster_ =
            std::make_unique<harness::Cluster>(dir_, harness::ClusterOptions{.flags = std::move(flags)});
        for (int node = 0; node < cluster_->size(); ++node) {
            disks_.push_back(std::make_unique<harness::SmallDisk>(dir_ / ("disk" + std::to_string(node))));
            cluster_->set_data_dir(node, disks_.back()->path() / "data");
        }
        cluster_->start_all();
        for (int node = 0; node < cluster_->size(); ++node)
            cluster_->wait_for_upgraded_directory(node);
        client_ = std::make_unique<Client>(ClientOptions{.endpoints = cluster_->endpoints()});
    }

    void leave_free(int node, std::uint64_t bytes) const {
        disks_.at(static_cast<std::size_t>(node))->leave_free(bytes);
    }
    void leave_free_everywhere(std::uint64_t bytes) const {
        for (int node = 0; node < cluster_->size(); ++node)
            leave_free(node, bytes);
    }
    void make_room() const { leave_free_everywhere(1024 * mebibyte); }

    void wait_for_alarm(int node) {
        harness::wait_for("node " + std::to_string(node) + " to notice", harness::patience,
                          [&]() -> std::string {
                              const auto status = cluster_->status(node);
                              if (!status.ok()) return status.error().message;
                              return status->alarms.empty() ? "no alarm" : "";
                          });
    }
    // The first answer that is not a refusal of another kind.
    void wait_for_write(Client& client, const std::string& key, const std::string& value = "v") const {
        harness::wait_for("a write of " + key, harness::patience, [&]() -> std::string {
            const auto written = client.put(key, value);
            return written.ok() ? "" : written.error().message;
        });
    }
    void expect_all_run() {
        for (int node = 0; node < cluster_->size(); ++node)
            EXPECT_TRUE(cluster_->runs(node)) << harness::read_file(cluster_->log(node));
    }
    // What a node keeps for its log, as after a start, and some time after there is room again.
    void wait_for_reserves() const {
        for (int node = 0; node < cluster_->size(); ++node) {
            const fs::path last = cluster_->data_dir(node) / "RESERVE.small.12";
            harness::wait_for(last.string(), harness::patience,
                              [&] { return fs::exists(last) ? "" : "it is not there"; });
        }
    }
    [[nodiscard]] int follower() { return (cluster_->wait_for_leader().node + 1) % cluster_->size(); }

    std::vector<std::unique_ptr<harness::SmallDisk>> disks_;
    std::unique_ptr<harness::Cluster> cluster_;
    std::unique_ptr<Client> client_;
};

// etcd issue 3068, dqlite issue 589: the leader's disk is full, and nobody can write.
TEST_F(FullDiskTest, OfTheLeaderDoesNotStopWrites) {
    start();
    put(*client_, "before", "v");
    const int leader = cluster_->wait_for_leader().node;
    Client through_follower({.endpoints = {cluster_->client_url((leader + 1) % 3)}});
    Client through_leader({.endpoints = {cluster_->client_url(leader)}});
    leave_free(leader, 32 * mebibyte);
    wait_for_alarm(leader);
    wait_for_write(through_follower, "through a follower");
    EXPECT_NE(cluster_->wait_for_leader().node, leader);
    wait_for_write(through_leader, "through the full node");
    make_room();
    cluster_->wait_for_agreement();
}

TEST_F(FullDiskTest, OfAFollowerDoesNotEndItAndItCatchesUp) {
    start();
    put(*client_, "before", "v");
    const int full = follower();
    leave_free(full, 0);
    const std::string value(512 << 10, 'x');
    for (int i = 0; i < 160; ++i)
        put(*client_, "k" + std::to_string(i % 20), value);
    EXPECT_TRUE(cluster_->runs(full)) << harness::read_file(cluster_->log(full));
    Client local({.endpoints = {cluster_->client_url(full)}});
    EXPECT_TRUE(local.get("before", {.serializable = true}).ok()) << "it has that";
    make_room();
    cluster_->wait_for_agreement();
}

// CockroachDB issue 8473: all disks are full, and there is no way back. So writes end while there is room for
// removals, also when the leader itself has enough.
TEST_F(FullDiskTest, OfMostNodesEndsWritesBeforeItEndsANode) {
    start();
    put(*client_, "before", "v");
    const int leader = cluster_->wait_for_leader().node;
    for (const int node : {(leader + 1) % 3, (leader + 2) % 3}) {
        leave_free(node, 32 * mebibyte);
        wait_for_alarm(node);
    }
    for (int node = 0; node < cluster_->size(); ++node) {
        Client client({.endpoints = {cluster_->client_url(node)}});
        std::string refusal;
        harness::wait_for("a refusal through " + harness::Cluster::name(node), harness::patience,
                          [&]() -> std::string {
                              const auto written = client.put("during", "v");
                              if (written.ok()) return "it accepts writes";
                              refusal = written.error().message;
                              return written.error().code == Code::no_space ? "" : refusal;
                          });
        EXPECT_THAT(refusal, HasSubstr("make room"));
    }
    EXPECT_TRUE(client_->remove("before").ok());
    leave_free_everywhere(0);
    harness::wait_for("removals to be refused too", harness::patience, [&]() -> std::string {
        const auto removed = client_->remove("before");
        return !removed.ok() && removed.error().code == Code::no_space ? "" : "they are not";
    });
    expect_all_run();
    make_room();
    wait_for_write(*client_, "after");
    cluster_->wait_for_agreement();
}

// etcd issues 4220 and 5518: after its disk was full a node does not start again.
TEST_F(FullDiskTest, DoesNotKeepANodeFromStarting) {
    start();
    for (int i = 0; i < 20; ++i)
        put(*client_, "k" + std::to_string(i), std::string(256 << 10, 'x'));
    cluster_->wait_for_agreement();
    const int full = follower();
    leave_free(full, 0);
    wait_for_alarm(full);
    for (int starts = 0; starts < 5; ++starts) {  // more than the reserve has segments
        cluster_->kill(full);
        cluster_->start(full);
        cluster_->wait_until_serving(full);
    }
    Client local({.endpoints = {cluster_->client_url(full)}});
    EXPECT_EQ(get(local, "k7").size(), 256U << 10);
    put(*client_, "while it is full", "v");
    EXPECT_TRUE(cluster_->runs(full));
    make_room();
    cluster_->wait_for_agreement();
}

// Millions of small files of others leave no inode, and gigabytes of space: the log goes on in files that
// were kept for it, also over a start.
TEST_F(FullDiskTest, ThatTakesNoMoreFilesEndsNoNode) {
    start({"--snapshot-log-bytes", "8MiB"});
    put(*client_, "before", "v");
    wait_for_reserves();
    const int leader = cluster_->wait_for_leader().node;
    disks_.at(static_cast<std::size_t>(leader))->leave_files(0);
    wait_for_alarm(leader);
    EXPECT_THAT(cluster_->status(leader)->alarms.at(0).message, HasSubstr("more files"));
    const std::string value(512 << 10, 'x');
    for (int i = 0; i < 160; ++i)
        wait_for_write(*client_, "k" + std::to_string(i % 20), value);
    EXPECT_NE(cluster_->wait_for_leader().node, leader);
    cluster_->kill(leader);
    cluster_->start(leader);
    cluster_->wait_until_serving(leader);
    for (const auto& disk : disks_)
        disk->leave_files(0);
    harness::wait_for("writes to be refused", harness::patience, [&]() -> std::string {
        const auto written = client_->put("during", value);
        return !written.ok() && written.error().code == Code::no_space ? "" : "they are not";
    });
    expect_all_run();
    for (const auto& disk : disks_)
        disk->leave_files(10'000);
    wait_for_write(*client_, "after");
    cluster_->wait_for_agreement();
}

// Writes are under way everywhere when the last byte goes, each time at another place of the log's own files.
TEST_F(FullDiskTest, UnderLoadEndsNoNode) {
    start({"--snapshot-log-bytes", "8MiB"});
    const std::string value(64 << 10, 'x');
    for (const int writes : {150, 220, 310}) {
        wait_for_reserves();
        Client writer({.endpoints = cluster_->endpoints()});
        std::atomic<int> done = 0;
        for (int i = 0; i < 2 * writes; ++i)
            writer.put_async("k" + std::to_string(i % 50), value, {}, [&](const auto&) { ++done; });
        harness::wait_for("some of the writes", harness::patience,
                          [&] { return done >= writes ? "" : std::to_string(done) + " are done"; });
        leave_free_everywhere(0);
        harness::wait_for("an end of all of them, good or bad", harness::patience,
                          [&] { return done == 2 * writes ? "" : std::to_string(done) + " are done"; });
        expect_all_run();
        make_room();
        wait_for_write(*client_, "after");
        cluster_->wait_for_agreement();
    }
}

}  // namespace
}  // namespace kvbus
