// What the pages say of a report, without sockets.
#include "admin/pages.h"

#include <gmock/gmock.h>

#include "base/latencies.h"

namespace kvbus::admin::test {
namespace {

using namespace std::chrono_literals;

class Pages : public testing::Test {
  protected:
    Pages() { published_.health = node::Health::good; }

    void publish(Duration disk_stall = {}) {
        ASSERT_TRUE(published_.offer(reporter_.report(now_, status_, now_ - disk_stall)));
    }
    [[nodiscard]] Answer get(std::string_view path, bool is_verbose = false) const {
        return answer(now_, {"GET", path, is_verbose}, published_);
    }
    [[nodiscard]] std::array<int, 3> checks() const {
        return {get("/livez").status, get("/readyz").status, get("/health").status};
    }

    Instant now_{1h};
    wire::NodeStatus status_{
        {.header = {.node = NodeId{1}, .leader = NodeId{1}}, .name = "n1", .role = "leader"}};
    Reporter reporter_;
    Published published_;
};

TEST_F(Pages, AliveIsLessThanReadyAndThatLessThanHealthy) {
    published_.health = node::Health::starting;
    EXPECT_EQ(checks(), (std::array{200, 503, 503}));
    EXPECT_EQ(get("/metrics").status, 503);
    EXPECT_THAT(get("/").body, testing::HasSubstr("The member starts"));
    publish();
    published_.health = node::Health::no_leader;
    EXPECT_EQ(get("/readyz").body, "[-]leader failed: no leader\n");
    EXPECT_THAT(get("/readyz", true).body, testing::EndsWith("[+]cluster ok\n[-]leader failed: no leader\n"));
    published_.health = node::Health::memory;
    EXPECT_EQ(checks(), (std::array{200, 200, 503}));
}

TEST_F(Pages, AMemberIsNotReadyWhileTheWitnessStandsInForIt) {
    published_.health = node::Health::good;
    status_.is_stood_in_for = 1;
    publish();
    EXPECT_EQ(checks(), (std::array{200, 503, 200}));
    EXPECT_THAT(get("/readyz").body, testing::StartsWith("[-]witness failed"));
}

TEST_F(Pages, ALoopOrADiskThatStandsStillFailsAll) {
    publish();
    now_ += 10s;
    EXPECT_EQ(checks(), (std::array{200, 200, 200}));
    now_ += 1s;
    EXPECT_EQ(checks(), (std::array{503, 503, 503}));
    EXPECT_THAT(get("/metrics").body, testing::HasSubstr("\nkvbus_healthy 0\n"));
    publish(11s);
    EXPECT_EQ(get("/livez", true).body, "[+]loop ok\n[-]disk failed: the member's disk stands still\n");
}

TEST_F(Pages, TheNetworkMayGetHealthAlone) {
    publish();
    published_.is_public = false;
    EXPECT_EQ(checks(), (std::array{200, 200, 200}));
    EXPECT_EQ(get("/").status, 403);
    EXPECT_THAT(get("/metrics").body, testing::HasSubstr("http-public = true"));
}

TEST_F(Pages, MetricsAreInSecondsAndBucketsAddUp) {
    status_.cpu_us = 1'500'000;
    status_.peers = {{.name = "n2", .silence_ms = 250, .lag = 7}};
    record(status_.syncs, 1ms, 2);
    record(status_.syncs, 1min);
    publish();
    for (const char* line :
         {"cpu_seconds_total 1.5", "raft_follower_lag_entries{peer=\"n2\"} 7",
          "peer_silence_seconds{peer=\"n2\"} 0.25", "disk_sync_duration_seconds_bucket{le=\"0.0005\"} 0",
          "disk_sync_duration_seconds_bucket{le=\"8.192\"} 2",
          "disk_sync_duration_seconds_bucket{le=\"+Inf\"} 3", "disk_sync_duration_seconds_sum 60.002"})
        EXPECT_THAT(get("/metrics").body, testing::HasSubstr(std::string("\nkvbus_") + line + "\n"));
}

TEST_F(Pages, TheStatusPageKeepsTextAsTextAndFiveMinutesOfSamples) {
    status_.alarms = {{"SPLIT", 3s, "greeted by <script>"}};
    status_.requests = {{"put", {}}};
    for (int second = 0; second < 400; ++second) {
        now_ += 1s;
        record(status_.requests[0].latencies, 2ms, 1234);
        publish();
    }
    EXPECT_EQ(published_.report()->samples.size(), 301U);
    EXPECT_THAT(get("/").body, testing::AllOf(testing::HasSubstr("Greeted by &#60;script&#62;."),
                                              testing::HasSubstr("in the last 5 min: at most 1,234")));
}

}  // namespace
}  // namespace kvbus::admin::test
