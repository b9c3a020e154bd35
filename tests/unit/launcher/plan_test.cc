#include "launcher/plan.h"

#include <gmock/gmock.h>

#include "given.h"

namespace kvbus::launcher {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// The member's settings, each with a space behind it; or the error.
std::string planned(const std::string& line, const DirectoryState& directory_state = {}) {
    const Result<EtcdSettings> settings = given(line);
    const Result<Plan> plan = settings ? make_plan(*settings, directory_state) : settings.error();
    if (!plan) return "error: " + plan.error().message;
    std::string text;
    for (const auto& [name, origin] : plan->member.origins)
        text += "--" + name + "=" + kvd::find_flag(name)->text_in(plan->member.flags) + " ";
    return text;
}

kvd::Config configured(const std::string& line) {
    return kvd::check(make_plan(given(line).value(), {}).value().member).value();
}

const std::string https_peer = "--listen-peer-urls https://a:1 --initial-advertise-peer-urls https://a:1 ";

TEST(Plan, HasTheDefaultsOfEtcd) {
    EXPECT_THAT(planned(""), AllOf(HasSubstr("--initial-cluster=default=tcp://localhost:2380 "),
                                   HasSubstr("--election-timeout=1000ms "),
                                   HasSubstr("--listen-client-urls=http://localhost:2379 ")));
    EXPECT_EQ(data_dir_of(*given("--name a")), "a.etcd");
    EXPECT_THAT(planned("--advertise-client-urls http://0.0.0.0:1"),
                HasSubstr("--advertise-etcd=http://127.0.0.1:1 "));
}

TEST(Plan, TakesUnusualValuesAsEtcdDoes) {
    EXPECT_THAT(planned("--listen-client-urls HTTP://a:1"), HasSubstr("--listen-client-urls=http://a:1 "));
    EXPECT_EQ(planned("--watch-progress-notify-interval=-1s"), planned(""));
    EXPECT_EQ(planned("--export-db-timeout=-1s"), "error: --export-db-timeout: must not be negative");
}

TEST(Plan, ErrorsAboutAddressesUseTheTermsOfEtcd) {
    std::string urls = "http://a:1";
    for (int port = 2; port < 100; ++port)
        urls += ",http://a:" + std::to_string(port);
    EXPECT_EQ(planned("--advertise-client-urls " + urls),
              "error: --advertise-client-urls: take more than 1 KiB; name fewer");
    const auto twins = given("--name a --initial-cluster a=http://localhost:2380,b=http://localhost:2380");
    EXPECT_THAT(kvd::check(make_plan(twins.value(), {}).value().member).error().message,
                HasSubstr("'localhost:2380' is not the address of one member only"));
}

TEST(Plan, AnExistingClusterIsJoinedThroughTheOtherMembers) {
    EXPECT_THAT(planned("--name b --initial-advertise-peer-urls http://b:1 --initial-cluster-state existing "
                        "--initial-cluster a=http://a:2,b=http://b:1,a=http://a:1,c=http://c:1"),
                AllOf(HasSubstr("--join=tcp://a:1,tcp://c:1 "), Not(HasSubstr("initial-cluster="))));
    EXPECT_THAT(planned("--initial-cluster-state existing"), HasSubstr("needs the other members"));
}

TEST(Plan, SettingsForTheFirstStartMayBeStaleOrGoneLater) {
    const DirectoryState restarted{.has_started_before = true, .former_peer_url = "http://b:1"};
    EXPECT_THAT(planned("--initial-cluster x=http://x:1"), HasSubstr("must list this member"));
    EXPECT_THAT(planned("--initial-cluster x=http://x:1", restarted),
                HasSubstr("--advertise-peer=tcp://b:1 "));
}

TEST(Plan, CompactionAndQuota) {
    EXPECT_THAT(planned("--auto-compaction-retention 2"), HasSubstr("--history-age=7200s "));
    EXPECT_THAT(planned("--auto-compaction-retention 1m30s"), HasSubstr("--history-age=90s "));
    EXPECT_EQ(configured("--auto-compaction-retention 100000").history.age_max, std::chrono::days{3650});
    EXPECT_THAT(planned("--auto-compaction-retention=-1h"), HasSubstr("must be a number of hours"));
    const kvd::Config by_revision =
        configured("--auto-compaction-mode revision --auto-compaction-retention 5");
    EXPECT_EQ(by_revision.api->retained_revisions, 5U);
    EXPECT_EQ(by_revision.history.revisions_max, 0U);
    const kvd::Config small = configured("--quota-backend-bytes 10000000");
    EXPECT_EQ(small.memory_limit_bytes, 10'000'000U);
    EXPECT_EQ(small.history.bytes_max, 9'000'000U);
    const kvd::Config lowered = configured("--quota-backend-bytes 8GiB --memory-budget 400MiB");
    EXPECT_EQ(lowered.memory_limit_bytes, 300U << 20);
    EXPECT_EQ(lowered.history.bytes_max, 270U << 20);
    EXPECT_THAT(lowered.warnings, testing::ElementsAre(HasSubstr("the quota is 300 MiB here")));
    EXPECT_THAT(configured("--memory-budget 400MiB").warnings, testing::IsEmpty());
    EXPECT_THAT(planned("--quota-backend-bytes 65536"), HasSubstr("--quota-backend-bytes=65536 "));
    EXPECT_EQ(configured("--history-bytes 5MiB").history.bytes_max, 5U << 20);
}

TEST(Plan, NoProtectionGoesWithoutEffect) {
    for (const std::string& line : std::initializer_list<std::string>{
             "--client-cert-auth", "--trusted-ca-file a", "--peer-client-cert-auth",
             "--discovery-srv example.com", "--initial-cluster default=http://localhost:2380,b=https://b:1",
             https_peer, https_peer + "--peer-auto-tls --peer-trusted-ca-file a",
             https_peer + "--peer-cert-file a --peer-key-file b --peer-cert-allowed-cn c"})
        EXPECT_THAT(planned(line), testing::StartsWith("error: --")) << line;
    EXPECT_THAT(planned("--client-cert-auth=false --peer-auto-tls=false"), Not(HasSubstr("error")));
}

TEST(Plan, PassesOnEachRestrictionOfClientTls) {
    for (const std::string flag :
         {"--trusted-ca-file=ca.crt", "--client-cert-auth=true", "--client-crl-file=crl.pem",
          "--client-cert-allowed-hostname=a", "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"})
        EXPECT_THAT(planned("--listen-client-urls https://a:1 " + flag), HasSubstr(flag + " "));
}

TEST(Plan, SaysWhatDiffersInsteadOfRefusing) {
    for (const auto& [line, warning] :
         {std::pair("--auto-tls", "is not used"),
          {"--peer-cert-file a --peer-key-file b", "protect nothing until"},
          {"--peer-cert-file a --peer-key-file b --initial-cluster-state existing --initial-cluster "
           "default=http://localhost:2380,b=https://127.0.0.2:2380",
           "protect nothing until"},
          {"--max-request-bytes 52428800", "which uses 10485760"},
          {"--auth-token jwt,ttl=10m", "expire after 600s"},
          {"--auth-token jwt", "expire after 300s"},
          {"--auth-token-ttl 86400", "which uses 43200"},
          {"--auto-compaction-mode revision --auto-compaction-retention 5m", "each nanosecond"}})
        EXPECT_THAT(make_plan(given(line).value(), {}).value().warnings,
                    testing::ElementsAre(HasSubstr(warning)))
            << line;
    EXPECT_GT(configured("--memory-budget 512MiB").api->streams_max, 4096U);
}

TEST(Plan, ARestoredMemberIsAloneOnlyIfConfiguredSo) {
    const std::string line =
        "--listen-peer-urls http://10.0.0.1:1 --initial-advertise-peer-urls http://10.0.0.1:1";
    const auto is_alone = HasSubstr("--initial-cluster=default=tcp://10.0.0.1:1 ");
    EXPECT_THAT(planned(line, {.is_restored = true}), HasSubstr("would begin a separate cluster"));
    EXPECT_THAT(planned(line + " --force-new-cluster", {.is_restored = true}), is_alone);
    EXPECT_THAT(planned(line + " --initial-cluster default=http://10.0.0.1:1", {.is_restored = true}),
                is_alone);
    EXPECT_THAT(planned(line, {.is_restored = true, .is_backup_of_one_member = true}), is_alone);
}

TEST(Plan, ReplacesASilentLeaderEarlyUnlessTheTimingIsGiven) {
    EXPECT_EQ(configured("").leader_timeout, kvd::check(kvd::Flags{})->leader_timeout);
    for (const auto* line : {"--election-timeout 1000", "--heartbeat-interval 0.1s"}) {
        EXPECT_EQ(configured(line).leader_timeout, Duration{});
        EXPECT_EQ(configured(line).heartbeat_interval, std::chrono::milliseconds{100});
    }
    EXPECT_EQ(configured("--leader-timeout 0").leader_timeout, Duration{});
}

TEST(Plan, PassesOnValuesThatHaveNoTextInKvd) {
    EXPECT_EQ(configured("--logger zap").log_format, LogFormat::zap);
    EXPECT_EQ(configured("--logger zap --log-format json").log_format, LogFormat::json_and_zap);
    EXPECT_EQ(configured("").form, MemberForm::kvbus_etcd);
}

TEST(Plan, ListensOnceAtARepeatedUrl) {
    EXPECT_EQ(
        configured("--listen-client-urls http://a:1 --listen-client-http-urls http://a:1").api->listen.size(),
        1U);
}

TEST(Plan, KnowsEverySettingOfAMember) {
    for (const std::string_view name : kvd::flag_names())
        EXPECT_TRUE(find_flag(name)) << name;
    const kvd::Config config = configured(
        "--max-reply-memory 1.5GiB --anonymous-discovery=false --api-threads 3 --archive-age 1d12h");
    EXPECT_EQ(config.api->reply_memory_max, 1536U << 20);
    EXPECT_FALSE(config.api->has_anonymous_discovery);
    EXPECT_EQ(config.api->threads, 3U);
    EXPECT_EQ(config.archive_age, std::chrono::hours{36});
    EXPECT_THAT(planned("--listen-client tcp://a:1"), HasSubstr("uses etcd's flags"));
    EXPECT_EQ(shown(given("", {"ETCD_MEMORY_LIMIT=512M", "ETCD_JOIN=yes"})), "");
}

}  // namespace
}  // namespace kvbus::launcher
