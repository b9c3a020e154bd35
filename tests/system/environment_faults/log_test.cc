// Whoever reads a node's log is stuck, gone, or elsewhere on the globe; or was never there.
#include <ctime>
#include <filesystem>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <signal.h>
#include <unistd.h>

#include "system/environment_faults/preload.h"
#include "system/harness/log_reader.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using testing::HasSubstr;

class LogTest : public SystemTest {
  protected:
    // The node logs that it has taken one.
    void take_snapshot(const harness::Cluster& cluster) {
        const auto file = dir_ / ("backup" + std::to_string(++snapshots_) + ".kvb");
        const auto saved = run_kvctl(cluster.endpoint_list(), {"snapshot", "save", file.string()});
        EXPECT_EQ(saved.status(), 0) << saved.err;
    }
    static void expect_service(harness::Cluster& cluster) {
        Client client({.endpoints = cluster.endpoints()});
        put_numbered(client, 10);
        expect_numbered(client, 10);
        cluster.must_run(0);
    }

  private:
    int snapshots_ = 0;
};

TEST_F(LogTest, MayBeGone) {
    harness::Cluster cluster(dir_, {.nodes = 1});
    harness::LogReader reader(cluster.log(0));
    cluster.start_all();
    reader.leave();
    take_snapshot(cluster);
    expect_service(cluster);
    EXPECT_EQ(cluster.stop(0), harness::Ending{.status = 0});
}

TEST_F(LogTest, MayBeStuckForAWhile) {
    harness::Cluster cluster(dir_, {.nodes = 1});
    harness::LogReader reader(cluster.log(0));
    cluster.start_all();
    reader.wait_for("serves");
    reader.get_stuck();
    take_snapshot(cluster);
    expect_service(cluster);
    EXPECT_THAT(reader.read(), HasSubstr("serves"));
    reader.wait_for("has taken a snapshot");
}

TEST_F(LogTest, HoldsUpNoEnd) {
    harness::Cluster cluster(dir_, {.nodes = 1});
    harness::LogReader reader(cluster.log(0));
    cluster.start_all();
    reader.get_stuck();
    EXPECT_EQ(cluster.stop(0), harness::Ending{.status = 0});

    auto refused = cluster.command(0);
    refused.arguments.insert(refused.arguments.end(), {"--log-level", "loud"});
    harness::Process process(refused, cluster.log(0));
    EXPECT_EQ(process.wait(harness::patience), harness::Ending{.status = exit_configuration});
}

// What libzmq says of a bug is the only trace that it leaves.
TEST_F(LogTest, HasTheLastWordsOfALibrary) {
    const auto broken = dir_ / "broken";
    harness::Cluster cluster(
        dir_, {.nodes = 1, .environment = {preload("broken_epoll"), "KVBUS_TEST_BREAK=" + broken.string()}});
    harness::LogReader reader(cluster.log(0));
    for (const bool stuck : {false, true}) {
        cluster.start(0);
        cluster.wait_until_serving(0);
        if (stuck) {
            reader.get_stuck();
            harness::wait_for("the node to notice", harness::patience, [&] {
                const auto to =
                    std::filesystem::read_symlink("/proc/" + std::to_string(cluster.pid(0)) + "/fd/2");
                return to == "/dev/null" ? "" : "its stderr is " + to.string();
            });
        }
        harness::write_file(broken, "");
        (void)cluster.status(0);  // wakes libzmq
        EXPECT_EQ(cluster.wait_for_ending(0), harness::Ending{.signal = SIGABRT});
        if (!stuck) reader.wait_for("Bad file descriptor (src/epoll.cpp");
        std::filesystem::remove(broken);
    }
}

TEST_F(LogTest, TellsTheTimeOfAllMachines) {
    harness::Cluster cluster(dir_, {.nodes = 1, .environment = {"TZ=JST-9"}});
    const std::time_t before = std::time(nullptr);
    cluster.start_all();
    const std::string line = harness::read_file(cluster.log(0));
    std::tm time{};
    const char* const rest = strptime(line.c_str(), "%Y-%m-%dT%H:%M:%S", &time);
    ASSERT_NE(rest, nullptr) << line;
    EXPECT_THAT(std::string(rest, 5), testing::MatchesRegex("\\.[0-9][0-9][0-9]Z")) << line;
    EXPECT_NEAR(static_cast<double>(timegm(&time)), static_cast<double>(before), 60);
}

// The log is cut to keep it small, as logrotate does with "copytruncate", and was opened with ">".
TEST_F(LogTest, BeginsAnewWhenItIsCut) {
    harness::Cluster cluster(dir_, {.nodes = 1});
    auto command = cluster.command(0);
    const auto log = dir_ / "cut.log";
    command.arguments.insert(command.arguments.begin(),
                             {"/bin/sh", "-c", "exec \"$@\" 2>" + log.string(), "sh"});
    harness::Process node(command, cluster.log(0));
    const auto wait_for_log = [&](const std::string& text) {
        harness::wait_for("the log to say " + text, harness::patience, [&] {
            const auto content = harness::read_file(log);
            return content.find(text) == std::string::npos ? "it says:\n" + content : "";
        });
    };
    wait_for_log("serves");
    std::filesystem::resize_file(log, 0);
    take_snapshot(cluster);
    wait_for_log("has taken a snapshot");
    EXPECT_EQ(harness::read_file(log).front(), '2') << "of the year, and no hole";
}

// Else data files would get their numbers, and the log would be written into them.
TEST_F(LogTest, MayBeClosedFromTheStart) {
    harness::Cluster cluster(dir_);  // a node that has no majority writes nothing else into them
    auto command = cluster.command(0);
    command.arguments.insert(command.arguments.begin(), {"/bin/sh", "-c", "exec \"$@\" <&- >&- 2>&-", "sh"});
    {
        harness::Process node(command, cluster.log(0));
        harness::wait_for("an answer", harness::patience, [&] {
            const auto status = cluster.status(0);
            return status.ok() ? "" : status.error().message;
        });
        for (const auto* fd : {"0", "1", "2"}) {
            const auto file = "/proc/" + std::to_string(node.pid()) + "/fd/" + fd;
            EXPECT_EQ(std::filesystem::read_symlink(file), "/dev/null") << fd;
        }
        node.signal(SIGTERM);
        EXPECT_EQ(node.wait(harness::patience), harness::Ending{.status = 0});
    }
    cluster.start_all();
}

}  // namespace
}  // namespace kvbus
