// Time passes, and a process does not notice: its machine sleeps, or it is stopped.

#include <filesystem>
#include <string>
#include <vector>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <signal.h>
#include <unistd.h>

#include "system/environment_faults/clock_file.h"
#include "system/environment_faults/preload.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using testing::HasSubstr;

constexpr std::int64_t hour = 3600;
constexpr std::int64_t year = hour * 24 * 365;

class ClockTest : public SystemTest {
  protected:
    [[nodiscard]] std::vector<std::string> environment() const {
        return {preload("clock"), "KVBUS_TEST_CLOCK=" + clock_.string()};
    }
    // Of a process that has this environment.
    void pass(pid_t pid, const ClockFile& time) const {
        const auto path = clock_.string() + "." + std::to_string(pid);
        const int fd = open(path.c_str(), O_WRONLY | O_CLOEXEC);
        if (fd < 0 || pwrite(fd, &time, sizeof time, 0) != sizeof time)
            harness::fail_with_errno("write " + path);
        close(fd);
    }
    // How a node ends that stands still, and goes on when this time has passed. It hears nothing then, as
    // when what waited for it takes a moment longer to come.
    harness::Ending ending_after(const ClockFile& time) {
        harness::Cluster cluster(dir_, {.nodes = 2, .environment = environment()});
        cluster.start_all();
        cluster.kill(1);
        cluster.pause(0);
        pass(cluster.pid(0), time);
        cluster.resume(0);
        const auto ending = cluster.wait_for_ending(0);
        EXPECT_THAT(harness::read_file(cluster.log(0)), HasSubstr("was stopped for minutes"));
        return ending;
    }

    std::filesystem::path clock_ = dir_ / "clock";
};

TEST_F(ClockTest, ALockIsLostWhileTheMachineSleeps) {
    harness::Cluster cluster(dir_, {.nodes = 1});
    cluster.start_all();
    const auto output = dir_ / "lock.out";
    const auto wait_for_output = [&](const std::string& text) {
        harness::wait_for("the command to print " + text, harness::patience, [&] {
            const auto printed = harness::read_file(output);
            return printed.find(text) == std::string::npos ? "it printed:\n" + printed : "";
        });
    };
    harness::Process lock(
        {{harness::kvctl_path(), "--endpoints", cluster.client_url(0), "lock", "--ttl", "10m", "L", "sh",
          "-c", "trap 'echo told; exit 0' TERM; echo begun; while :; do sleep 0.05; done"},
         environment()},
        output);
    wait_for_output("begun\n");
    lock.signal(SIGSTOP);
    // Its connection breaks, its lease ends, and another has the lock.
    cluster.kill(0);
    cluster.start(0);
    cluster.wait_until_serving(0);
    EXPECT_EQ(run_kvctl(cluster.client_url(0), {"del", "--prefix", "L/"}).status(), 0);
    EXPECT_EQ(run_kvctl(cluster.client_url(0), {"lock", "L", "true"}).status(), 0);
    cluster.pause(0);  // nobody can tell it so
    pass(lock.pid(), {.slept_seconds = hour});
    lock.signal(SIGCONT);
    wait_for_output("told\n");
}

TEST_F(ClockTest, ANodeEndsThatHasSleptForLong) {
    EXPECT_EQ(ending_after({.slept_seconds = hour}), harness::Ending{.status = exit_error});
}

TEST_F(ClockTest, ANodeEndsThatWasStoppedForLong) {
    EXPECT_EQ(ending_after({.stopped_seconds = hour}), harness::Ending{.status = exit_error});
}

// Leases and keys with a time to live go by a clock that nobody sets.
TEST_F(ClockTest, TheTimeOfDayMayBeSet) {
    harness::Cluster cluster(dir_, {.nodes = 1, .environment = environment()});
    cluster.start_all();
    const auto url = cluster.client_url(0);
    EXPECT_EQ(run_kvctl(url, {"put", "--ttl", "10m", "k", "v"}).status(), 0);
    for (const std::int64_t set : {year, -year}) {
        pass(cluster.pid(0), {.set_seconds = set});
        EXPECT_EQ(run_kvctl(url, {"put", "other", "v"}).status(), 0);
        EXPECT_EQ(run_kvctl(url, {"get", "k", "--print-value-only"}).out, "v\n");
    }
    cluster.must_run(0);
}

TEST_F(ClockTest, AnOlderKernelWillDo) {
    harness::Cluster cluster(dir_, {.nodes = 1, .environment = {preload("no_boottime")}});
    cluster.start_all();
}

// On a laptop, for trying things out.
TEST_F(ClockTest, ALocalClusterGoesOnWhenTheMachineWakesUp) {
    const auto ports = harness::reserve_ports({0, 1});
    const auto log = dir_ / "dev.log";
    harness::Process dev({{harness::kvd_path(), "dev", "--nodes", "1", "--base-port",
                           std::to_string(ports[0].number()), "--data-dir", (dir_ / "data").string()},
                          environment()},
                         log);
    const auto wait_for_log = [&](const std::string& text) {
        harness::wait_for("kvd dev to print " + text, harness::patience, [&] {
            const auto printed = harness::read_file(log);
            return printed.find(text) == std::string::npos ? "it printed:\n" + printed : "";
        });
    };
    wait_for_log("Ctrl-C");
    Client client({.endpoints = {ports[0].url()}, .timeout = std::chrono::seconds{30}});
    put(client, "k", "v");
    const auto printed = harness::read_file(log);
    pass(dev.pid(), {.slept_seconds = hour});
    pass(std::stoi(printed.substr(printed.find("pid ") + 4)), {.slept_seconds = hour});
    (void)client.get("k");  // wakes the node
    wait_for_log("n1 runs again");
    EXPECT_EQ(get(client, "k"), "v");
}

}  // namespace
}  // namespace kvbus
