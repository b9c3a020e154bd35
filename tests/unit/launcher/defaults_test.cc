// The defaults that README.md and CONFIGURATION.md state, as the node, the history and the API receive them.
// The values are literals, since the manual's tables are generated from the code and would follow a mistake.
#include <gmock/gmock.h>

#include "given.h"
#include "kvd/node_config.h"
#include "launcher/plan.h"

namespace kvbus::launcher {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t one_mib = 1 << 20, one_gib = 1 << 30;

kvd::Flags flags_of_kvbus_etcd() {
    return make_plan(given("").value(), {}).value().member.flags;
}

kvd::Flags flags_of_kvd_with_api() {
    return {.serve_etcd = "true", .has_etcd_section = true};
}

node::Config node_of(const kvd::Flags& flags) {
    return kvd::node_config(kvd::check(flags).value(), {});
}

class DefaultsOfBothPrograms : public testing::TestWithParam<std::string> {
  protected:
    kvd::Flags flags_ = GetParam() == "kvd" ? flags_of_kvd_with_api() : flags_of_kvbus_etcd();
    const kvd::Config config_ = kvd::check(flags_).value();
    const node::Config node_ = node_of(flags_);
};

TEST_P(DefaultsOfBothPrograms, UndoReachesAWeekOr2GiBOrATenthOfTheDisk) {
    const storage::HistoryBounds bounds = kvd::history_bounds(config_, 100 * one_gib);
    EXPECT_EQ(bounds.age_max, 168h);
    EXPECT_EQ(bounds.bytes_max, 2 * one_gib);
    EXPECT_EQ(bounds.disk_free_min, node_.disk_free_bytes_min);
    EXPECT_EQ(kvd::history_bounds(config_, 10 * one_gib).bytes_max, one_gib);
    EXPECT_EQ(config_.disk_history.mode, kvd::DiskHistorySettings::Mode::automatic);
    EXPECT_THAT(
        config_.disk_history.skipped_prefixes,
        testing::UnorderedElementsAre("/registry/events/", "/registry/leases/", "/registry/masterleases/"));
}

TEST_P(DefaultsOfBothPrograms, OneGivenBoundOfUndoLeavesTheOther) {
    const auto bounds_with = [&](const char* setting) {
        flags_.disk_history = setting;
        const storage::HistoryBounds bounds = kvd::history_bounds(kvd::check(flags_).value(), 50 * one_gib);
        return std::pair{bounds.age_max, bounds.bytes_max};
    };
    EXPECT_EQ(bounds_with("720h"), std::pair(Duration{720h}, 2 * one_gib));
    EXPECT_EQ(bounds_with("10GiB"), std::pair(Duration{168h}, 10 * one_gib));
}

TEST_P(DefaultsOfBothPrograms, Timing) {
    EXPECT_EQ(node_.raft.heartbeat_interval, 50ms);
    EXPECT_EQ(node_.raft.leader_timeout, 350ms);
    const Duration election_timeout = GetParam() == "kvd" ? 500ms : 1s;
    EXPECT_EQ(node_.raft.election_timeout_min, election_timeout);
    EXPECT_EQ(node_.raft.election_timeout_max, 2 * election_timeout);
    EXPECT_EQ(config_.api->election_timeout, election_timeout);
    EXPECT_EQ(node_.request_timeout, 5s);
    EXPECT_EQ(node_.preference_wait, 15s);
}

TEST_P(DefaultsOfBothPrograms, Capacity) {
    EXPECT_EQ(node_.request_bytes_max, 3 * one_mib / 2);
    EXPECT_EQ(config_.api->request_bytes_max, 3 * one_mib / 2);
    EXPECT_EQ(node_.txn_operations_max, 128U);
    EXPECT_EQ(node_.disk_free_bytes_min, 64 * one_mib);
    flags_.memory_budget = "400MiB";
    EXPECT_EQ(node_of(flags_).memory_limit_bytes, 300 * one_mib);
}

TEST_P(DefaultsOfBothPrograms, SnapshotsAndArchive) {
    EXPECT_EQ(node_.snapshots.log_bytes_min, 112 * one_mib);
    EXPECT_EQ(node_.snapshots.log_percent, 50U);
    EXPECT_EQ(node_.snapshots.log_bytes_kept, 16 * one_mib);
    EXPECT_TRUE(config_.archive_dir.empty());
    EXPECT_EQ(config_.archive_age, 192h);
}

TEST_P(DefaultsOfBothPrograms, Membership) {
    EXPECT_FALSE(node_.raft.is_witness);
    EXPECT_FALSE(config_.stays_learner);
    EXPECT_EQ(node_.leader_priority, 0U);
    EXPECT_EQ(node_.held_level.value, 0U);
    EXPECT_EQ(node_.member_rules.learners_max, 1U);
}

TEST_P(DefaultsOfBothPrograms, LogsAndPorts) {
    EXPECT_EQ(config_.log_level, LogLevel::info);
    EXPECT_EQ(config_.audit, kvd::AuditLevel::changes);
    EXPECT_FALSE(node_.audits_writes);
    EXPECT_FALSE(config_.listen_http || config_.listen_plain);
    EXPECT_EQ(config_.io_threads, 1);
}

TEST_P(DefaultsOfBothPrograms, EtcdsApi) {
    const etcd::Options& api = *config_.api;
    EXPECT_EQ(text_of(api.listen), GetParam() == "kvd" ? "http://127.0.0.1:2379" : "http://localhost:2379");
    EXPECT_TRUE(api.listen_metrics.empty());
    EXPECT_TRUE(api.serves_json);
    EXPECT_TRUE(api.has_anonymous_discovery);
    EXPECT_TRUE(api.is_reconfiguration_strict);
    EXPECT_TRUE(api.tls.allows_tls_1_2 && api.tls.allows_tls_1_3);
    EXPECT_FALSE(api.awaits_migration);
    EXPECT_EQ(api.progress_interval, 10min);
    EXPECT_EQ(api.quota_bytes, 0U);
}

TEST_P(DefaultsOfBothPrograms, OnlyMemoryBoundsTheMvccHistory) {
    EXPECT_EQ(node_.machine.history.revisions_max, 0U);
    EXPECT_EQ(node_.machine.history.age_max, 0s);
    EXPECT_EQ(config_.api->retained_revisions, 0U);
}

INSTANTIATE_TEST_SUITE_P(Programs, DefaultsOfBothPrograms, testing::Values("kvd", "kvbus_etcd"),
                         [](const auto& program) { return program.param; });

std::uint64_t mvcc_bytes_at(kvd::Flags flags, const char* memory_limit) {
    flags.memory_limit = memory_limit;
    return node_of(flags).machine.history.bytes_max;
}

TEST(DefaultsOfKvd, TheMvccHistoryTakesAThirdOfTheQuotaUpTo128MiB) {
    EXPECT_EQ(mvcc_bytes_at({}, "300MiB"), 100 * one_mib);
    EXPECT_EQ(mvcc_bytes_at({}, "8GiB"), 128 * one_mib);
    EXPECT_EQ(node_of({}).history_age_min, 0s);
    EXPECT_EQ(node_of(flags_of_kvd_with_api()).history_age_min, 10min);
}

TEST(DefaultsOfKvbusEtcd, TheMvccHistoryTakes90PercentOfTheQuotaUpTo2GiB) {
    EXPECT_EQ(mvcc_bytes_at(flags_of_kvbus_etcd(), "100MiB"), 90 * one_mib);
    EXPECT_EQ(mvcc_bytes_at(flags_of_kvbus_etcd(), "8GiB"), 2 * one_gib);
}

TEST(DefaultsOfKvbusEtcd, AStopExportsTheDatabase) {
    EXPECT_EQ(make_plan(given("").value(), {}).value().export_timeout, 20s);
}

}  // namespace
}  // namespace kvbus::launcher
