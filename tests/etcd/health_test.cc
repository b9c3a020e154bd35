#include "etcd/monitoring/health.h"

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

std::string health_at(std::string_view target, const HealthState& state) {
    const std::size_t mark = std::min(target.find('?'), target.size());
    const auto page =
        health_page(target.substr(0, mark), target.substr(std::min(mark + 1, target.size())), state);
    return page ? std::to_string(page->status) + " " + page->body : "none";
}

TEST(HealthPages, ListTheirChecksWhenVerboseOrFailing) {
    EXPECT_EQ(health_at("/livez", {}), "200 ok\n");
    EXPECT_EQ(health_at("/livez?verbose=1", {}), "200 [+]serializable_read ok\nok\n");
    EXPECT_EQ(
        health_at("/readyz", {.has_leader = false}),
        "503 [+]data_corruption ok\n[+]serializable_read ok\n[-]linearizable_read failed: RAFT NO LEADER\n");
}

TEST(HealthPages, AMemberIsNotReadyWhileTheWitnessStandsInForIt) {
    const HealthState state{.is_stood_in_for = true, .has_witness = true};
    EXPECT_TRUE(
        health_at("/readyz", state).ends_with("[-]witness failed: the witness stands in for this member\n"));
    EXPECT_EQ(health_at("/readyz?exclude=witness", state), "200 ok\n");
    EXPECT_TRUE(health_at("/health", state).starts_with("200"));
}

TEST(HealthPages, AMemberWithoutLeaderIsLive) {
    EXPECT_EQ(health_at("/livez", {.has_leader = false}), "200 ok\n");
    EXPECT_TRUE(health_at("/livez", {.is_cut_off = true}).starts_with("503 [-]serializable_read"));
}

TEST(HealthPages, ChecksCanBeExcludedOrAskedAlone) {
    const HealthState troubled{.alarms = {"CORRUPT"}, .has_leader = false};
    EXPECT_EQ(health_at("/readyz?exclude=data_corruption&exclude=linearizable_read&exclude=x", troubled),
              "200 ok\n");
    EXPECT_TRUE(health_at("/readyz?exclude=data_corruption", troubled).starts_with("503"));
    EXPECT_EQ(health_at("/readyz/serializable_read", troubled), "200 ok\n");
    EXPECT_EQ(health_at("/readyz/data_corruption", troubled),
              "503 [-]data_corruption failed: ALARM CORRUPT\n");
    for (const char* target : {"/readyz/other", "/readyzz", "/livez/non_learner", "/readyz/"})
        EXPECT_EQ(health_at(target, {}), "none") << target;
}

TEST(HealthPages, MakeTheReadsThatTheyName) {
    EXPECT_EQ(read_needed_by("/readyz", "", {}), HealthRead::linearizable);
    EXPECT_EQ(read_needed_by("/health", "", {}), HealthRead::linearizable);
    EXPECT_EQ(read_needed_by("/readyz", "exclude=linearizable_read", {}), HealthRead::serializable);
    EXPECT_EQ(read_needed_by("/readyz", "", {.has_leader = false}), HealthRead::none) << "it fails at once";
    for (const char* path : {"/livez", "/readyz/data_corruption", "/metrics"})
        EXPECT_EQ(read_needed_by(path, "", {}), HealthRead::none) << path;
    EXPECT_TRUE(
        health_at("/readyz/linearizable_read", {.failed_read = HealthRead::linearizable}).starts_with("503"));
}

TEST(HealthPages, ARecoveredMemberThatTheOldOnesStillGreetIsReady) {
    EXPECT_EQ(health_at("/readyz", {.alarms = {"SPLIT"}}), "200 ok\n");
    HealthState refusing{.alarms = {"SPLIT"}};
    refusing.failed_read = HealthRead::linearizable;
    EXPECT_NE(health_at("/readyz", refusing).find("ALARM SPLIT"), std::string::npos);
}

TEST(HealthPages, AFullMemberIsReadyButNotHealthy) {
    const HealthState full{.alarms = {"NOSPACE"}};
    EXPECT_EQ(health_at("/readyz", full), "200 ok\n");
    EXPECT_EQ(health_at("/health", full), R"(503 {"health":"false","reason":"ALARM NOSPACE"})");
    EXPECT_EQ(health_at("/health?exclude=NOSPACE&serializable=true", full),
              R"(200 {"health":"true","reason":""})");
}

TEST(HealthPages, ALearnerIsUnreadyOnlyUnderKvbusEtcd) {
    EXPECT_EQ(health_at("/readyz", {.is_learner = true}), "200 ok\n");
    EXPECT_TRUE(health_at("/readyz/non_learner", {.is_learner = true}).starts_with("503"));
    EXPECT_TRUE(health_at("/readyz", {.is_learner = true, .is_ready_as_learner = false}).starts_with("503"));
}

}  // namespace
}  // namespace kvbus::etcd
