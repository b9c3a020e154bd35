#include "launcher/plan.h"

#include <gmock/gmock.h>

#include "given.h"

namespace kvbus::launcher {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// The flags of both programs, each with a space behind it; or the error.
std::string planned(const std::string& line, const Circumstances& circumstances = {}) {
    const Result<EtcdSettings> settings = given(line);
    const Result<Plan> plan = settings ? make_plan(*settings, circumstances) : settings.error();
    if (!plan) return "error: " + plan.error().message;
    std::string text;
    for (const std::string& flag : plan->node_flags)
        text += "kvd" + flag + " ";
    for (const std::string& flag : plan->gateway_flags)
        text += "kvetcd" + flag + " ";
    return text;
}

const std::string https_peer = "--listen-peer-urls https://a:1 --initial-advertise-peer-urls https://a:1 ";

TEST(Plan, HasTheDefaultsOfEtcd) {
    EXPECT_THAT(planned(""), AllOf(HasSubstr("kvd--initial-cluster=default=tcp://localhost:2380 "),
                                   HasSubstr("kvd--election-timeout=1000ms "),
                                   HasSubstr("kvetcd--listen-client-urls=http://localhost:2379 ")));
    EXPECT_EQ(data_dir_of(*given("--name a")), "a.etcd");
    EXPECT_THAT(planned("--advertise-client-urls http://0.0.0.0:1"),
                HasSubstr("kvd--advertise-etcd=http://127.0.0.1:1 "));
}

TEST(Plan, AnExistingClusterIsJoinedThroughTheOtherMembers) {
    EXPECT_THAT(planned("--name b --initial-advertise-peer-urls http://b:1 --initial-cluster-state existing "
                        "--initial-cluster a=http://a:2,b=http://b:1,a=http://a:1,c=http://c:1"),
                AllOf(HasSubstr("kvd--join=tcp://a:1,tcp://c:1 "), Not(HasSubstr("initial-cluster="))));
    EXPECT_THAT(planned("--initial-cluster-state existing"), HasSubstr("needs the other members"));
}

TEST(Plan, SettingsForTheFirstStartMayBeStaleOrGoneLater) {
    const Circumstances restarted{.has_started_before = true, .former_peer_url = "http://b:1"};
    EXPECT_THAT(planned("--initial-cluster x=http://x:1"), HasSubstr("must list this member"));
    EXPECT_THAT(planned("--initial-cluster x=http://x:1", restarted),
                HasSubstr("kvd--advertise-peer=tcp://b:1 "));
}

TEST(Plan, CompactionAndQuota) {
    const Circumstances room{.quota_max = 1000'000'000};
    EXPECT_THAT(planned("--auto-compaction-retention 2"), HasSubstr("kvd--history-age=7200s "));
    EXPECT_THAT(planned("--auto-compaction-retention 1m30s"), HasSubstr("kvd--history-age=90s "));
    EXPECT_THAT(planned("--auto-compaction-mode revision --auto-compaction-retention 5"),
                HasSubstr("kvd--history-revisions=5 "));
    EXPECT_THAT(planned("--quota-backend-bytes 10000000", room),
                HasSubstr("kvd--memory-limit=10000000 kvd--history-bytes=9000000 "));
    EXPECT_THAT(planned("--quota-backend-bytes 8000000000", room),
                AllOf(Not(HasSubstr("memory-limit")), HasSubstr("kvd--history-bytes=900000000 ")));
    EXPECT_THAT(planned("--quota-backend-bytes 65536"), HasSubstr("kvetcd--quota-backend-bytes=65536 "));
    EXPECT_THAT(planned("", {.tunes_history = true}), Not(HasSubstr("history-bytes")));
}

TEST(Plan, NoProtectionGoesWithoutEffect) {
    for (const std::string& line : std::initializer_list<std::string>{
             "--client-cert-auth", "--trusted-ca-file a", "--auto-tls",
             "--peer-cert-file a --peer-key-file b", "--peer-client-cert-auth", "--peer-auto-tls", https_peer,
             https_peer + "--peer-auto-tls --peer-trusted-ca-file a",
             https_peer + "--peer-cert-file a --peer-key-file b --peer-cert-allowed-cn c",
             https_peer + "--peer-auto-tls --listen-peer-urls https://a:1,http://a:2",
             https_peer + "--peer-auto-tls --initial-cluster default=https://a:1,b=http://b:1"})
        EXPECT_THAT(planned(line), testing::StartsWith("error: --")) << line;
    EXPECT_THAT(planned("--client-cert-auth=false --peer-auto-tls=false"), Not(HasSubstr("error")));
}

}  // namespace
}  // namespace kvbus::launcher
