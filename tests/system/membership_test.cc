// Members of real clusters that are told nonsense, and a cluster of which most is lost.
#include <filesystem>
#include <string>

#include <gmock/gmock.h>

#include "system/harness/wait.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

using testing::HasSubstr;

class MembershipTest : public SystemTest {
  protected:
    MembershipTest() : cluster_(dir_, {.nodes = 1, .joiners = 2}) { cluster_.start_all(); }

    [[nodiscard]] harness::Finished kvctl(const std::vector<std::string>& arguments) {
        return run_kvctl(cluster_.client_url(0), arguments);
    }
    // kvd as node 1, with this instead of its own flags; it ends by itself.
    [[nodiscard]] harness::Finished joiner(const std::string& name, const std::string& peer_url,
                                           const std::string& data_dir, const std::string& through) {
        return run_kvd({"--name", name, "--data-dir", data_dir, "--listen-client", cluster_.client_url(1),
                        "--listen-peer", peer_url, "--join", through});
    }

    // kvd with the addresses of this node, and nothing about the cluster.
    [[nodiscard]] harness::CommandLine at(int node, const std::string& name, const std::string& data_dir) {
        return {{harness::kvd_path(), "--name", name, "--data-dir", data_dir, "--listen-client",
                 cluster_.client_url(node), "--listen-peer", cluster_.peer_url(node)}};
    }

    harness::Cluster cluster_;
};

TEST_F(MembershipTest, ANameOrAnAddressThatIsTakenJoinsNothing) {
    const std::string fresh = (dir_ / "fresh").string();
    EXPECT_TRUE(refuses(joiner("n1", cluster_.peer_url(1), fresh, cluster_.client_url(0)), exit_error,
                        {"--join", "the name n1 is that of"}));
    EXPECT_TRUE(std::filesystem::is_empty(fresh)) << "so that it can be tried again under another name";
    EXPECT_THAT(kvctl({"member", "add", "n9", "--peer-urls", cluster_.peer_url(0)}).err,
                HasSubstr("is that of member n1"));
    EXPECT_EQ(kvctl({"member", "list"}).out.find("n9"), std::string::npos);
}

TEST_F(MembershipTest, WhoIsAnnouncedIsToJoinThroughANodeThatAnswers) {
    const std::string gone = cluster_.client_url(2);
    const auto added = run_kvctl(gone + "," + cluster_.client_url(0),
                                 {"member", "add", "n2", "--peer-urls", cluster_.peer_url(1)});
    EXPECT_THAT(added.out, HasSubstr("--join " + cluster_.client_url(0) + "\n")) << added.err;
}

TEST_F(MembershipTest, ADirectoryOfAnotherClusterDoesNotJoin) {
    harness::Cluster other(dir_, {.nodes = 1});
    other.set_data_dir(0, dir_ / "other");
    other.start_all();
    cluster_.start(1);
    cluster_.wait_until_voting(1);
    cluster_.kill(1);
    EXPECT_TRUE(
        refuses(joiner("n2", cluster_.peer_url(1), cluster_.data_dir(1).string(), other.client_url(0)),
                exit_configuration, {"of another cluster"}));
    cluster_.start(1);
    cluster_.wait_until_serving(1);
}

TEST_F(MembershipTest, StrangersAndTheLastVoterAreNotRemoved) {
    for (const char* change : {"remove", "promote"})
        EXPECT_THAT(kvctl({"member", change, "n7"}).err, HasSubstr("there is no such member"));
    EXPECT_THAT(kvctl({"member", "remove", "n1"}).err, HasSubstr("last voting member"));
    EXPECT_EQ(kvctl({"put", "still", "here"}).status(), 0);
}

TEST_F(MembershipTest, WhoVotesAlreadyIsNotSaidToBePromoted) {
    const auto promoted = kvctl({"member", "promote", "n1"});
    EXPECT_EQ(promoted.status(), 0) << promoted.err;
    EXPECT_THAT(promoted.out, HasSubstr("votes already"));
    EXPECT_THAT(promoted.out, HasSubstr("nothing was changed"));
}

TEST_F(MembershipTest, WhoWasRemovedSaysSoAndComesBackAnew) {
    cluster_.start(1);
    cluster_.wait_until_voting(1);
    const auto removed = kvctl({"member", "remove", "n2"});
    EXPECT_EQ(removed.status(), 0) << removed.err;
    EXPECT_EQ(cluster_.wait_for_ending(1).status, exit_configuration);
    cluster_.start(1);
    EXPECT_EQ(cluster_.wait_for_ending(1).status, exit_configuration) << "it remembers";
    EXPECT_THAT(harness::read_file(cluster_.log(1)), HasSubstr("was removed from its cluster"));

    cluster_.set_data_dir(1, dir_ / "anew");
    cluster_.start(1);
    cluster_.wait_until_voting(1);
}

TEST_F(MembershipTest, ANodeThatMovedIsFoundAgain) {
    cluster_.start(1);
    cluster_.wait_until_voting(1);
    cluster_.kill(1);
    const harness::Process moved(at(2, "n2", cluster_.data_dir(1).string()), cluster_.log(2));
    Client client({.endpoints = {cluster_.client_url(2)}, .timeout = std::chrono::seconds{20}});
    put(client, "takes", "both");
    harness::wait_for("the new address", harness::patience, [&] {
        const std::string listed = kvctl({"member", "list"}).out;
        return listed.find(cluster_.peer_url(2)) != std::string::npos ? "" : "there is: " + listed;
    });
    cluster_.kill(0);
    cluster_.start(0);
    put(client, "and", "again");  // the log told it
}

TEST_F(MembershipTest, OneNodeMakesANewClusterOfWhatIsLeft) {
    cluster_.start(1);
    cluster_.wait_until_voting(1);
    Client client({.endpoints = cluster_.endpoints()});
    put_numbered(client, 20);
    cluster_.wait_for_agreement();
    cluster_.kill({0, 1});

    const std::string dir = cluster_.data_dir(1).string();
    const auto looked = kvctl({"cluster", "recover", dir, "--dry-run"});
    EXPECT_EQ(looked.status(), 0) << looked.err;
    EXPECT_THAT(looked.out, HasSubstr("20 keys"));
    EXPECT_THAT(looked.out, HasSubstr("may be lost: what n1 acknowledged"));
    const std::string anew_dir = (dir_ / "anew").string();
    const auto recovered = kvctl({"cluster", "recover", dir, "--into", anew_dir});
    EXPECT_EQ(recovered.status(), 0) << recovered.err;
    EXPECT_THAT(kvctl({"cluster", "recover", anew_dir}).err, HasSubstr("no member ever ran"));
    EXPECT_THAT(kvctl({"cluster", "recover", dir, "--into", anew_dir}).err, HasSubstr("is not empty"));
    EXPECT_TRUE(refuses(joiner("n2", cluster_.peer_url(1), anew_dir, cluster_.client_url(2)),
                        exit_configuration, {"restored backup", "--join"}));

    const harness::Process alone(at(1, "n2", anew_dir), cluster_.log(1));
    Client anew({.endpoints = {cluster_.client_url(1)}, .timeout = std::chrono::seconds{20}});
    expect_numbered(anew, 20);
    put(anew, "and", "more");
    EXPECT_THAT(kvctl({"cluster", "recover", anew_dir}).err, HasSubstr("another kvd uses"));
    EXPECT_THAT(kvctl({"cluster", "recover", (dir_ / "nothing").string()}).err, HasSubstr("nothing"));
}

}  // namespace
}  // namespace kvbus
