// A node that joins, and does not find at once whom it is told to ask.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <signal.h>

#include "system/environment_faults/preload.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

class JoinTest : public SystemTest {
  protected:
    JoinTest() : cluster_(dir_, {.nodes = 1, .joiners = 1}) { cluster_.start_all(); }

    // The command line of the second node.
    [[nodiscard]] harness::CommandLine joiner(const std::string& through) const {
        auto command = cluster_.command(1);
        for (std::size_t i = 0; i + 1 < command.arguments.size(); ++i)
            if (command.arguments[i] == "--join") command.arguments[i + 1] = through;
        return command;
    }
    [[nodiscard]] std::string nobody() const { return nobody_.url(); }
    void expect_member(const harness::CommandLine& command) {
        const harness::Process node(command, cluster_.log(1));
        Client client({.endpoints = {cluster_.client_url(0)}});
        harness::wait_for("n2 to be a member", harness::patience, [&]() -> std::string {
            const auto list = client.members();
            if (!list.ok()) return list.error().message;
            return list->members.size() == 2 ? ""
                                             : "it is not; its log:\n" + harness::read_file(cluster_.log(1));
        });
    }

    harness::Port nobody_;
    harness::Cluster cluster_;
};

TEST_F(JoinTest, AsksEachThatIsNamed) {
    expect_member(joiner(nobody() + "," + cluster_.client_url(0)));
}

TEST_F(JoinTest, AsksAtEachAddressOfAName) {
    const std::string url = cluster_.client_url(0);
    auto command = joiner("tcp://two.test" + url.substr(url.rfind(':')));
    command.environment = {preload("names")};
    expect_member(command);
}

TEST_F(JoinTest, SaysOfEachWhatFailed) {
    const harness::Port other;
    const auto finished = harness::run(joiner(nobody() + "," + other.url() + ",tcp://no.invalid:4370"));
    EXPECT_TRUE(refuses(finished, exit_error, {nobody(), other.url(), "no.invalid"}));
}

// It serves, or says why not and ends.
TEST_F(JoinTest, EndsWhenTheClusterHasNoLeader) {
    cluster_.pause(0);
    const auto finished = harness::run(joiner(cluster_.client_url(0)), harness::patience);
    EXPECT_TRUE(refuses(finished, exit_error, {"--join", cluster_.client_url(0)}));
}

}  // namespace
}  // namespace kvbus
