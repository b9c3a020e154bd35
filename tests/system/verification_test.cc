// Replicas that compare themselves: endpoint hashkv, and what becomes of one whose state is another.
#include <filesystem>
#include <string>

#include "storage/log_store.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

namespace fs = std::filesystem;

constexpr int exit_unhealthy = 5;

class VerificationTest : public SystemTest {
  protected:
    VerificationTest() : cluster_(dir_) {}

    [[nodiscard]] harness::Finished kvctl(const std::vector<std::string>& arguments) {
        return run_kvctl(cluster_.endpoint_list(), arguments);
    }
    [[nodiscard]] std::string alarms() { return kvctl({"alarm", "list"}).out; }
    void wait_for_no_alarm() {
        harness::wait_for("no alarm", harness::patience, [&] {
            const auto listed = kvctl({"alarm", "list"});
            return listed.out + listed.err;
        });
    }
    void stop_all() {
        for (int node = 0; node < cluster_.size(); ++node)
            (void)cluster_.stop(node);
    }

    // Writes the log of a stopped node again with one text replaced, and with valid checksums.
    void falsify_log(int node, std::string_view right, std::string_view wrong) {
        const auto skip = [](machine::Machine&, const raft::Entry&) { return Result<void>{}; };
        const auto original =
            storage::LogStore::open({.dir = cluster_.data_dir(node), .provisional = true}, skip);
        ASSERT_TRUE(original.ok()) << original.error().message;
        const storage::Recovered& stored = original->recovered;
        raft::Write write{
            .hard_state = stored.hard_state,
            .append = original->store->read({.first = Index{1}, .last = stored.last, .bytes_max = 1 << 20})
                          .value()};
        for (raft::Entry& entry : write.append) {
            std::string data(entry.data.view());
            if (const std::size_t at = data.find(right); at != std::string::npos)
                entry.data = Blob::copy_of(data.replace(at, right.size(), wrong));
        }
        cluster_.set_data_dir(node, dir_ / "falsified");
        const auto copy = storage::LogStore::open(
            {.dir = cluster_.data_dir(node), .identity = original->identity, .membership = stored.membership},
            skip);
        ASSERT_TRUE(copy.ok()) << copy.error().message;
        ASSERT_TRUE(copy->store->write({&write, 1}).ok());
    }

    harness::Cluster cluster_;
};

TEST_F(VerificationTest, HashkvComparesAllNodes) {
    cluster_.start_all();
    Client client({.endpoints = cluster_.endpoints()});
    put_numbered(client, 20);
    cluster_.wait_for_agreement();
    harness::wait_for("all nodes to have told where clients reach them", harness::patience, [&] {
        const std::string members = kvctl({"member", "list"}).out;
        for (int node = 0; node < cluster_.size(); ++node)
            if (members.find(cluster_.client_url(node)) == std::string::npos) return "only\n" + members;
        return std::string{};
    });
    const auto simple = kvctl({"endpoint", "hashkv", "--cluster"});
    EXPECT_EQ(simple.status(), 0) << simple.err;
    EXPECT_EQ(std::count(simple.out.begin(), simple.out.end(), '\n'), 3) << simple.out;
    EXPECT_NE(kvctl({"endpoint", "hashkv", "-w", "table"}).out.find("RAFT APPLIED INDEX"), std::string::npos);
    EXPECT_NE(kvctl({"endpoint", "hashkv", "-w", "json"}).out.find("\"HashKV\":{\"header\":"),
              std::string::npos);
    EXPECT_EQ(alarms(), "");
}

// The log of one node looks as it should, and says something else.
TEST_F(VerificationTest, ANodeWithAnotherHistoryIsFoundServesNothingAndCanBeRebuilt) {
    cluster_.start_all();
    {
        Client writer({.endpoints = cluster_.endpoints()});
        put(writer, "key", "right");
    }
    cluster_.wait_for_agreement();
    stop_all();
    ASSERT_NO_FATAL_FAILURE(falsify_log(2, "right", "wrong"));
    for (int node = 0; node < cluster_.size(); ++node)
        cluster_.start(node);
    harness::wait_for("the alarm", harness::patience, [&]() -> std::string {
        const std::string listed = alarms();
        return listed.find("CORRUPT") != std::string::npos ? "" : "listed: " + listed;
    });
    const std::string listed = alarms();
    EXPECT_EQ(std::count(listed.begin(), listed.end(), '\n'), 1) << listed;
    for (const auto* text : {"member n3", "differs", "runbook"})
        EXPECT_NE(listed.find(text), std::string::npos) << listed;

    harness::wait_for("the keys to differ", harness::patience, [&]() -> std::string {
        const auto refused =
            refuses(kvctl({"endpoint", "hashkv"}), exit_unhealthy, {"differ at log index", "alarm list"});
        return refused ? "" : refused.message();
    });
    EXPECT_EQ(kvctl({"endpoint", "health"}).status(), exit_unhealthy);
    // The disk thread writes the mark after the alarm is raised.
    harness::wait_for("the mark on disk", harness::patience, [&]() -> std::string {
        return fs::exists(cluster_.data_dir(2) / "CORRUPT") ? "" : "there is none";
    });
    // The client repeats a refused read until its timeout. On a busy machine, that may pass before any reply.
    Client reader({.endpoints = {cluster_.client_url(2)},
                   .timeout = std::chrono::milliseconds{500},
                   .stay_on_endpoints = true});
    harness::wait_for("n3 to refuse a read", harness::patience, [&]() -> std::string {
        const auto read = reader.get("key", {.serializable = true});
        EXPECT_FALSE(read.ok());
        return read.ok() || read.error().message.find("differs") != std::string::npos ? ""
                                                                                      : read.error().message;
    });
    Client client({.endpoints = {cluster_.client_url(0), cluster_.client_url(1)}});
    EXPECT_EQ(get(client, "key"), "right");
    put(client, "after", "it");

    // Nor after a restart.
    cluster_.kill(2);
    cluster_.start(2);
    harness::wait_for("n3 to be up", harness::patience, [&]() -> std::string {
        const auto status = cluster_.status(2);
        return status.ok() && !status->alarms.empty() ? "" : "it is not, or has no alarm";
    });

    // As the runbook says: all others are as far as each other, its directory is moved away, and a new term
    // begins before it comes back.
    (void)cluster_.stop(2);
    cluster_.wait_for_agreement();
    fs::rename(cluster_.data_dir(2), dir_ / "moved-away");
    const int leader = cluster_.wait_for_leader().node;
    (void)cluster_.stop(leader);
    cluster_.start(leader);
    (void)cluster_.wait_for_leader();
    cluster_.start(2);
    cluster_.wait_until_serving(2);
    cluster_.wait_for_agreement();
    wait_for_no_alarm();
    EXPECT_EQ(kvctl({"endpoint", "hashkv"}).status(), 0);
}

TEST_F(VerificationTest, AMarkedNodeThatIsAsTheOthersServesAgain) {
    cluster_.start_all();
    Client client({.endpoints = cluster_.endpoints()});
    put_numbered(client, 20);
    cluster_.kill(2);
    harness::write_file(cluster_.data_dir(2) / "CORRUPT", "member n3 differed");
    cluster_.start(2);
    wait_for_no_alarm();
    cluster_.wait_until_serving(2);
    EXPECT_FALSE(fs::exists(cluster_.data_dir(2) / "CORRUPT"));
    const auto log = harness::read_file(cluster_.log(2));
    EXPECT_NE(log.find("alarm CORRUPT: member n3 differed"), std::string::npos) << log;
    EXPECT_NE(log.find("alarm CORRUPT is over"), std::string::npos) << log;
}

}  // namespace
}  // namespace kvbus
