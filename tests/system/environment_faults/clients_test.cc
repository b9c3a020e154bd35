// Clients as they come: with heartbeats, killed in the middle, by the hundred, without reading what they
// asked for.
#include <algorithm>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include <sys/resource.h>

#include "bus/support/raw_connection.h"
#include "system/endurance/crowd.h"
#include "system/longevity/figures.h"
#include "system/system_test.h"
#include "wire/client_frames.h"

namespace kvbus {
namespace {

using bus::test::RawConnection;
using bus::test::zmtp_frame;

constexpr std::uint64_t growth_max = std::uint64_t{256} << 20;

class ClientsTest : public SystemTest {
  protected:
    void start(int nodes = 1, std::vector<std::string> flags = {}) {
        cluster_ = std::make_unique<harness::Cluster>(
            dir_, harness::ClusterOptions{.nodes = nodes, .flags = std::move(flags)});
        cluster_->start_all();
        client_ = std::make_unique<Client>(ClientOptions{.endpoints = cluster_->endpoints()});
    }
    [[nodiscard]] std::uint16_t port() const { return cluster_->client_port(0); }
    [[nodiscard]] std::uint64_t memory() const { return longevity::memory_of(cluster_->pid(0)).now; }

    // A client that speaks for itself, and reads nothing unless told to.
    [[nodiscard]] RawConnection connect() const {
        RawConnection connection(port());
        EXPECT_TRUE(connection.shake_hands("DEALER"));
        return connection;
    }

    std::unique_ptr<harness::Cluster> cluster_;
    std::unique_ptr<Client> client_;
};

using endurance::range_request;

// ZMTP 3.1: a command, which libzmq answers at once.
std::string ping() {
    const std::string body("\4PING\0\0", 7);
    return std::string("\x04\x07", 2) + body;
}

TEST_F(ClientsTest, NeverWaitForTheDescriptorTableToGrow) {
    start();
    rlimit limit{};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
    const std::string status = harness::read_file("/proc/" + std::to_string(cluster_->pid(0)) + "/status");
    const std::string field = "FDSize:";
    EXPECT_GE(std::stoull(status.substr(status.find(field) + field.size())),
              std::min<rlim_t>(limit.rlim_max, 65'536));
}

// The calls of one callback share a frame, and so do their replies.
TEST_F(ClientsTest, SendNewCallsBeforeALongRowOfCallbacksEnds) {
    start();
    const Revision before = client_->put("before", "v")->header.revision;
    Watcher watcher(*client_, "early", {.revision = before});
    constexpr int calls = 256;
    int answered = 0;
    std::promise<bool> has_arrived;
    Client busy({.endpoints = cluster_->endpoints()});
    busy.put_async("k", "v", {}, [&](const auto&) {
        for (int call = 0; call < calls; ++call) {
            busy.put_async("k", "v", {}, [&](const auto&) {
                if (++answered == 1) busy.put_async("early", "v", {}, [](const auto&) {});
                if (answered == calls) has_arrived.set_value(watcher.next(std::chrono::seconds{20}).ok());
            });
        }
    });
    EXPECT_TRUE(has_arrived.get_future().get());
}

TEST_F(ClientsTest, WithHeartbeatsMayBeKilledWhileTheyAskForMuch) {
    start();
    std::string load;
    for (int i = 0; i < 600; ++i)
        load += zmtp_frame(range_request(1, "k", ""), false) + ping();
    for (int killed = 0; killed < 300 && cluster_->runs(0); ++killed) {
        RawConnection client = connect();
        (void)client.send(load);
        client.reset();
    }
    cluster_->must_run(0);
    put(*client_, "after", "v");
}

TEST_F(ClientsTest, ThatTakeAllDescriptorsWaitUntilOthersGo) {
    start(1, {"--snapshot-log-bytes", "1MiB", "--snapshot-log-percent", "0"});
    put(*client_, "before", "v");
    const rlimit few{256, 256};
    ASSERT_EQ(prlimit(cluster_->pid(0), RLIMIT_NOFILE, &few, nullptr), 0);
    std::vector<Descriptor> idle;
    idle.reserve(300);
    for (int i = 0; i < 300; ++i)
        idle.push_back(bus::test::knock(port()));
    harness::wait_for("the node to say so", harness::patience, [&]() -> std::string {
        cluster_->must_run(0);
        const auto log = harness::read_file(cluster_->log(0));
        return log.find("no descriptors are left for further connections") == log.npos ? log : "";
    });

    // A snapshot takes new files. Who was there before is served on.
    const std::string url = cluster_->client_url(0);
    harness::wait_for("a snapshot", harness::patience, [&]() -> std::string {
        put(*client_, "during", std::string(1 << 20, 'x'));
        const auto status = client_->status(url);
        if (!status.ok()) return status.error().message;
        return status->snapshot_index > 0 ? "" : "there is none";
    });
    cluster_->must_run(0);

    idle.clear();
    Client late({.endpoints = cluster_->endpoints(), .connect_timeout = std::chrono::seconds{20}});
    EXPECT_EQ(get(late, "before"), "v");
}

TEST_F(ClientsTest, ThatDoNotReadTheirAnswersDoNotFillTheMemory) {
    start();
    for (int i = 0; i < 10; ++i)
        put(*client_, "k" + std::to_string(i), std::string(1 << 20, 'x'));
    const auto before = memory();
    std::vector<RawConnection> deaf;
    for (int i = 0; i < 20; ++i) {
        deaf.push_back(connect());
        std::string requests;  // in one message, and in one each
        for (std::uint64_t id = 1; id <= 10; ++id)
            requests += range_request(id, "k", "l");
        ASSERT_TRUE(deaf.back().send(zmtp_frame(requests, false)));
        for (std::uint64_t id = 11; id <= 20; ++id)
            ASSERT_TRUE(deaf.back().send(zmtp_frame(range_request(id, "k", "l"), false)));
    }
    for (int i = 0; i < 20; ++i)
        put(*client_, "small", std::to_string(i));
    EXPECT_EQ(get(*client_, "small"), "19") << "who asks for little is answered";
    const auto peak = longevity::memory_of(cluster_->pid(0)).peak;
    EXPECT_LT(peak - before, growth_max);

    // Once they are gone there is room again for large answers.
    deaf.clear();
    harness::wait_for("a large answer", harness::patience, [&]() -> std::string {
        const auto all = client_->get("k", {.range_end = "l"});
        return all.ok() ? "" : all.error().message;
    });
}

TEST_F(ClientsTest, ThatNeverEndAMessageAreCutOff) {
    start();
    const auto before = memory();
    RawConnection endless = connect();
    std::string parts;
    for (int i = 0; i < 100'000; ++i)
        parts += std::string("\x01\x01x", 3);  // one byte, and more follows
    bool goes_on = true;
    for (int i = 0; i < 300 && goes_on; ++i)
        goes_on = endless.send(parts);
    EXPECT_FALSE(goes_on);
    EXPECT_LT(longevity::memory_of(cluster_->pid(0)).peak - before, growth_max);
    put(*client_, "after", "v");
}

// Each kvctl that writes is a client of its own, and its numbers are remembered for ten minutes.
TEST_F(ClientsTest, ThatWriteOnceAndGoLeaveRoomForOthers) {
    constexpr std::uint64_t at_once = 1000;
    constexpr std::uint64_t clients = 110'000;
    start();
    const std::string url = cluster_->client_url(0);
    RawConnection connection = connect();
    for (std::uint64_t first = 1; first < clients; first += at_once) {
        std::string writes;
        for (std::uint64_t client = first; client < first + at_once; ++client) {
            const machine::Command command{ClientId{client}, Sequence{1}, Sequence{1},
                                           machine::Put{"k", "v"}};
            wire::append_request(writes, {.id = client, .timeout_ms = 0, .body = command});
        }
        ASSERT_TRUE(connection.send(zmtp_frame(writes, false)));
        harness::wait_for("the writes of all of them", harness::patience, [&]() -> std::string {
            (void)connection.skip_some(1 << 20);
            const auto status = client_->status(url);
            if (!status.ok()) return status.error().message;
            return status->sessions >= first + at_once - 1 ? "" : std::to_string(status->sessions);
        });
    }
    const auto put = run_kvctl(url, {"put", "k", "v"});
    EXPECT_EQ(put.status(), 0) << put.err;
}

// libzmq alone would serve only the first of them (bus/interpose/identity_filter.h).
TEST_F(ClientsTest, WithAnIdentityThatIsTakenAreAnswered) {
    start();
    const auto ask = [&] {
        RawConnection client(port());
        EXPECT_TRUE(client.shake_hands("DEALER", "worker"));
        EXPECT_TRUE(client.send(zmtp_frame(range_request(1, "k", ""), false)));
        return client;
    };
    RawConnection first = ask();
    EXPECT_FALSE(first.receive(1).empty());
    EXPECT_FALSE(ask().receive(1).empty());
}

}  // namespace
}  // namespace kvbus
